package io.walrus.wal.schedule;

import static org.objectweb.asm.Opcodes.ACC_PRIVATE;
import static org.objectweb.asm.Opcodes.ACC_PUBLIC;
import static org.objectweb.asm.Opcodes.ACC_STATIC;
import static org.objectweb.asm.Opcodes.ACC_SYNCHRONIZED;
import static org.objectweb.asm.Opcodes.ACC_VOLATILE;
import static org.objectweb.asm.Opcodes.ALOAD;
import static org.objectweb.asm.Opcodes.ASM9;
import static org.objectweb.asm.Opcodes.DUP;
import static org.objectweb.asm.Opcodes.H_INVOKESTATIC;
import static org.objectweb.asm.Opcodes.H_PUTSTATIC;
import static org.objectweb.asm.Opcodes.ILOAD;
import static org.objectweb.asm.Opcodes.INVOKESPECIAL;
import static org.objectweb.asm.Opcodes.INVOKESTATIC;
import static org.objectweb.asm.Opcodes.IRETURN;
import static org.objectweb.asm.Opcodes.MONITORENTER;
import static org.objectweb.asm.Opcodes.NEW;
import static org.objectweb.asm.Opcodes.RETURN;

import java.lang.ref.WeakReference;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.Handle;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Type;

/** Makes a class call {@link ScheduledCalls} wherever it could meet another thread. */
final class Rewriter extends ClassVisitor {

    private static final String CALLS = Type.getInternalName(ScheduledCalls.class);
    private static final String LOCK = Type.getInternalName(Lock.class);
    private static final String WEAK_REFERENCE = Type.getInternalName(WeakReference.class);
    private static final String SEEDED_REFERENCE =
            Type.getInternalName(ScheduledCalls.SeededReference.class);

    /** It has the methods of a {@link Lock}, and gets that interface here. */
    private static final String STREAM_LOCK = "io/walrus/wal/stream/StreamLock";

    private static final Map<Call, Method> REPLACEMENTS = replacements();

    private final String className;
    private final Set<String> volatileFields = new HashSet<>();

    /** The count of arguments includes the receiver. */
    private record Call(String owner, String name, int arguments) {}

    private Rewriter(String className, ClassWriter writer) {
        super(ASM9, writer);
        this.className = className;
    }

    static byte[] rewrite(byte[] original) {
        var reader = new ClassReader(original);
        var writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        reader.accept(new Rewriter(reader.getClassName(), writer), 0);
        return writer.toByteArray();
    }

    private static Map<Call, Method> replacements() {
        Map<Call, Method> all = new HashMap<>();
        for (Method method : ScheduledCalls.class.getMethods()) {
            var replaces = method.getAnnotation(ScheduledCalls.Replaces.class);
            for (Class<?> type : replaces == null ? new Class<?>[0] : replaces.value()) {
                String owner = Type.getInternalName(type);
                all.put(new Call(owner, method.getName(), method.getParameterCount()), method);
            }
        }
        return all;
    }

    private static @Nullable Method replacementOf(
            String owner, String name, String descriptor, boolean isStatic) {
        int arguments = Type.getArgumentCount(descriptor) + (isStatic ? 0 : 1);
        return REPLACEMENTS.get(
                new Call(owner.equals(STREAM_LOCK) ? LOCK : owner, name, arguments));
    }

    @Override
    public void visit(
            int version, int access, String name, String signature, String base, String[] faces) {
        String[] interfaces = name.equals(STREAM_LOCK) ? new String[] {LOCK} : faces;
        super.visit(version, access, name, signature, base, interfaces);
    }

    @Override
    public FieldVisitor visitField(
            int access, String name, String descriptor, String signature, Object value) {
        if ((access & ACC_VOLATILE) != 0) {
            volatileFields.add(name);
        }
        return super.visitField(access, name, descriptor, signature, value);
    }

    @Override
    public MethodVisitor visitMethod(
            int access, String name, String descriptor, String signature, String[] exceptions) {
        String bodyName = name;
        int bodyAccess = access;
        if ((access & ACC_SYNCHRONIZED) != 0) {
            bodyName = name + "$synchronized";
            bodyAccess = ACC_PRIVATE | ACC_SYNCHRONIZED | (access & ACC_STATIC);
            addWrapper(access & ~ACC_SYNCHRONIZED, name, descriptor, bodyName);
        } else if (className.equals(STREAM_LOCK) && access == 0) {
            bodyAccess = ACC_PUBLIC;
        }
        return new Body(
                super.visitMethod(bodyAccess, bodyName, descriptor, signature, exceptions),
                name.equals("<clinit>"));
    }

    /** A synchronized method takes its monitor before its first instruction could wait for it. */
    private void addWrapper(int access, String name, String descriptor, String bodyName) {
        MethodVisitor code = super.visitMethod(access, name, descriptor, null, null);
        boolean isStatic = (access & ACC_STATIC) != 0;
        code.visitCode();
        if (isStatic) {
            code.visitLdcInsn(Type.getObjectType(className));
        } else {
            code.visitVarInsn(ALOAD, 0);
            code.visitInsn(DUP);
        }
        beforeMonitor(code);
        int slot = isStatic ? 0 : 1;
        for (Type argument : Type.getArgumentTypes(descriptor)) {
            code.visitVarInsn(argument.getOpcode(ILOAD), slot);
            slot += argument.getSize();
        }
        code.visitMethodInsn(
                isStatic ? INVOKESTATIC : INVOKESPECIAL, className, bodyName, descriptor, false);
        code.visitInsn(Type.getReturnType(descriptor).getOpcode(IRETURN));
        code.visitMaxs(0, 0);
        code.visitEnd();
    }

    private static void beforeMonitor(MethodVisitor code) {
        code.visitMethodInsn(INVOKESTATIC, CALLS, "beforeMonitor", "(Ljava/lang/Object;)V", false);
    }

    private final class Body extends MethodVisitor {

        private final boolean isClassInitializer;

        Body(MethodVisitor code, boolean isClassInitializer) {
            super(ASM9, code);
            this.isClassInitializer = isClassInitializer;
        }

        @Override
        public void visitCode() {
            super.visitCode();
            if (isClassInitializer) {
                call("beforeClassInitializer", "()V");
            }
        }

        @Override
        public void visitInsn(int opcode) {
            if (opcode == MONITORENTER) {
                super.visitInsn(DUP);
                beforeMonitor(mv);
            } else if (opcode == RETURN && isClassInitializer) {
                call("afterClassInitializer", "()V");
            }
            super.visitInsn(opcode);
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            if (owner.equals(className) && volatileFields.contains(name)) {
                call("beforeSharedAccess", "()V");
            }
            super.visitFieldInsn(opcode, owner, name, descriptor);
        }

        @Override
        public void visitTypeInsn(int opcode, String type) {
            boolean isWeak = opcode == NEW && type.equals(WEAK_REFERENCE);
            super.visitTypeInsn(opcode, isWeak ? SEEDED_REFERENCE : type);
        }

        @Override
        public void visitMethodInsn(
                int opcode, String owner, String name, String descriptor, boolean isInterface) {
            Method replacement = replacementOf(owner, name, descriptor, opcode == INVOKESTATIC);
            if (replacement != null) {
                call(name, Type.getMethodDescriptor(replacement));
            } else if (owner.equals(WEAK_REFERENCE) && name.equals("<init>")) {
                super.visitMethodInsn(opcode, SEEDED_REFERENCE, name, descriptor, false);
            } else {
                if (isShared(owner) && !name.equals("<init>")) {
                    call("beforeSharedAccess", "()V");
                }
                super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
            }
        }

        private static boolean isShared(String owner) {
            return owner.startsWith("java/util/concurrent/") || owner.equals("java/util/Queue");
        }

        @Override
        public void visitInvokeDynamicInsn(
                String name, String descriptor, Handle bootstrap, Object... arguments) {
            Object[] replaced = Arrays.stream(arguments).map(Body::replaceReference).toArray();
            super.visitInvokeDynamicInsn(name, descriptor, bootstrap, replaced);
        }

        /** Replaces a method reference, such as {@code System::nanoTime}. */
        private static Object replaceReference(Object argument) {
            if (argument instanceof Handle to && to.getTag() > H_PUTSTATIC) {
                boolean isStatic = to.getTag() == H_INVOKESTATIC;
                Method method = replacementOf(to.getOwner(), to.getName(), to.getDesc(), isStatic);
                if (method != null) {
                    String descriptor = Type.getMethodDescriptor(method);
                    return new Handle(H_INVOKESTATIC, CALLS, to.getName(), descriptor, false);
                }
            }
            return argument;
        }

        private void call(String name, String descriptor) {
            super.visitMethodInsn(INVOKESTATIC, CALLS, name, descriptor, false);
        }
    }
}
