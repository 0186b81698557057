package io.walrus.it.store;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStores;
import java.io.IOException;
import java.util.Map;

class DirectoryContractTest extends StoreContract {
    @Override
    ObjectStore open() throws IOException {
        return ObjectStores.open(dir.toString(), Map.of());
    }
}
