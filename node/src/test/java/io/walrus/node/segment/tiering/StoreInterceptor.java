package io.walrus.node.segment.tiering;

import io.walrus.internal.store.ObjectStore;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;

/** Runs before each call of an object store, which it may fail or delay. */
interface StoreInterceptor {
    void before(String method, Object[] arguments) throws IOException;

    static ObjectStore around(ObjectStore store, StoreInterceptor interceptor) {
        InvocationHandler handler =
                (proxy, method, arguments) -> {
                    interceptor.before(
                            method.getName(), arguments == null ? new Object[0] : arguments);
                    try {
                        return method.invoke(store, arguments);
                    } catch (InvocationTargetException failed) {
                        throw failed.getTargetException();
                    }
                };
        return (ObjectStore)
                Proxy.newProxyInstance(
                        ObjectStore.class.getClassLoader(),
                        new Class<?>[] {ObjectStore.class},
                        handler);
    }
}
