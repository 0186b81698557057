package io.walrus.it.api;

import static java.util.stream.Collectors.joining;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * What a program can rely on in a public type, as lines of text. A later version must have each
 * line of an earlier one, and may have more; but lines that begin with {@link #TO_IMPLEMENT} or
 * {@link #TO_MATCH} are work for the program: a later version must not have more of them.
 */
final class Signatures {

    /** An abstract method, in a type that a program may implement. */
    static final String TO_IMPLEMENT = "to implement: ";

    /** A case of a sealed type, which a switch over all cases names. */
    static final String TO_MATCH = "to match: ";

    private static final String OWN = "io.walrus.";

    private final Class<?> type;
    private final boolean extendable;
    private final SortedSet<String> lines = new TreeSet<>();

    private Signatures(Class<?> type) {
        this.type = type;
        this.extendable = isExtendable(type);
    }

    static SortedSet<String> of(Class<?> type) {
        var signatures = new Signatures(type);
        signatures.addKind();
        signatures.addSupertypes(type);
        signatures.addConstructors();
        signatures.addMethods();
        signatures.addFields();
        return signatures.lines;
    }

    /** What is wrong for a program that was written against the earlier signatures of a type. */
    static List<String> breaks(Collection<String> earlier, Collection<String> now) {
        var found = new ArrayList<String>();
        for (String line : earlier) {
            if (!isWork(line) && !now.contains(line)) {
                found.add("gone or changed: " + line);
            }
        }
        for (String line : now) {
            if (isWork(line) && !earlier.contains(line)) {
                found.add("new, and asked of existing programs: " + line);
            }
        }
        return found;
    }

    private static boolean isWork(String line) {
        return line.startsWith(TO_IMPLEMENT) || line.startsWith(TO_MATCH);
    }

    private static boolean isExtendable(Class<?> type) {
        if (type.isSealed() || Modifier.isFinal(type.getModifiers()) || type.isEnum()) {
            return false;
        }
        return type.isInterface()
                || Arrays.stream(type.getDeclaredConstructors())
                        .anyMatch(made -> isSeen(made.getModifiers()));
    }

    private static boolean isSeen(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private void addKind() {
        String kind = type.isInterface() ? "interface" : "class";
        boolean inner = type.isMemberClass() && !Modifier.isStatic(type.getModifiers());
        lines.add((inner ? "inner " : "") + kind + variables(type.getTypeParameters()).strip());
        if (extendable) {
            lines.add("may be extended");
        }
        if (type.isSealed() && !type.isEnum()) {
            lines.add("sealed");
            if (!PublicApi.GROWING.contains(type.getName())) {
                for (Class<?> one : type.getPermittedSubclasses()) {
                    lines.add(TO_MATCH + one.getName());
                }
            }
        }
        // Record patterns name all components in order; they are for the cases of sealed types.
        if (type.isRecord() && Arrays.stream(type.getInterfaces()).anyMatch(Class::isSealed)) {
            lines.add(
                    "components ("
                            + Arrays.stream(type.getRecordComponents())
                                    .map(RecordComponent::getName)
                                    .collect(joining(", "))
                            + ")");
        }
    }

    private void addSupertypes(Class<?> of) {
        Stream.concat(
                        Stream.ofNullable(of.getGenericSuperclass()),
                        Arrays.stream(of.getGenericInterfaces()))
                .filter(parent -> parent != Object.class)
                .forEach(parent -> lines.add("is " + parent.getTypeName()));
        Stream.concat(Stream.ofNullable(of.getSuperclass()), Arrays.stream(of.getInterfaces()))
                .filter(parent -> parent.getName().startsWith(OWN))
                .forEach(this::addSupertypes);
    }

    private void addConstructors() {
        boolean callable = !Modifier.isAbstract(type.getModifiers());
        for (Constructor<?> made : type.getDeclaredConstructors()) {
            if (!made.isSynthetic()
                    && (Modifier.isPublic(made.getModifiers())
                            || extendable && Modifier.isProtected(made.getModifiers()))) {
                lines.add((callable ? "new" : "super") + parameters(made));
            }
        }
    }

    /** With those that a type inherits from our own, since a program cannot tell the difference. */
    private void addMethods() {
        for (Method method : withProtected(type.getMethods(), Class::getDeclaredMethods)) {
            if (method.isSynthetic() || isOfEveryObject(method)) {
                continue;
            }
            if (method.getDeclaringClass().getName().startsWith(OWN)) {
                lines.add(signature(method));
            }
            if (extendable && Modifier.isAbstract(method.getModifiers())) {
                lines.add(TO_IMPLEMENT + method.getName() + parameters(method));
            }
        }
    }

    /** Protected members count where a program can write a subclass. */
    private <M extends Member> List<M> withProtected(
            M[] visible, Function<Class<?>, M[]> declared) {
        var all = new ArrayList<M>(List.of(visible));
        for (Class<?> at = type; extendable && at != null; at = at.getSuperclass()) {
            Arrays.stream(declared.apply(at))
                    .filter(member -> Modifier.isProtected(member.getModifiers()))
                    .forEach(all::add);
        }
        return all;
    }

    private static boolean isOfEveryObject(Method method) {
        try {
            Object.class.getDeclaredMethod(method.getName(), method.getParameterTypes());
            return true;
        } catch (NoSuchMethodException own) {
            return false;
        }
    }

    private String signature(Method method) {
        int modifiers = method.getModifiers();
        boolean closed = extendable && Modifier.isFinal(modifiers);
        return (Modifier.isProtected(modifiers) ? "protected " : "")
                + (Modifier.isStatic(modifiers) ? "static " : "")
                + (closed ? "final " : "")
                + variables(method.getTypeParameters())
                + method.getGenericReturnType().getTypeName()
                + " "
                + method.getName()
                + parameters(method);
    }

    private void addFields() {
        for (Field field : withProtected(type.getFields(), Class::getDeclaredFields)) {
            if (field.getDeclaringClass().getName().startsWith(OWN)
                    && !PublicApi.isInternalVerb(field)) {
                int modifiers = field.getModifiers();
                lines.add(
                        (Modifier.isProtected(modifiers) ? "protected " : "")
                                + (Modifier.isStatic(modifiers) ? "static " : "")
                                + (Modifier.isFinal(modifiers) ? "final " : "")
                                + field.getGenericType().getTypeName()
                                + " "
                                + field.getName()
                                + constant(field));
            }
        }
    }

    /** The compiler copies a constant's value into the programs that use it. */
    private static String constant(Field field) {
        boolean copied = field.getType().isPrimitive() || field.getType() == String.class;
        if (!copied
                || PublicApi.CHANGING_CONSTANTS.contains(
                        field.getDeclaringClass().getName() + "." + field.getName())
                || !Modifier.isStatic(field.getModifiers())
                || !Modifier.isPublic(field.getModifiers())) {
            return "";
        }
        try {
            return " = " + String.valueOf(field.get(null)).replace("\n", "\\n");
        } catch (IllegalAccessException hidden) {
            throw new IllegalStateException("expected to read the public field " + field, hidden);
        }
    }

    private static String parameters(Executable of) {
        String types =
                Arrays.stream(of.getGenericParameterTypes())
                        .map(Type::getTypeName)
                        .collect(joining(", "));
        String checked =
                Arrays.stream(of.getExceptionTypes())
                        .filter(thrown -> !RuntimeException.class.isAssignableFrom(thrown))
                        .filter(thrown -> !Error.class.isAssignableFrom(thrown))
                        .map(Class::getName)
                        .sorted()
                        .collect(joining(", "));
        return "("
                + (of.isVarArgs() ? types.replaceFirst("\\[]$", "...") : types)
                + ")"
                + (checked.isEmpty() ? "" : " throws " + checked);
    }

    private static String variables(TypeVariable<?>[] declared) {
        if (declared.length == 0) {
            return "";
        }
        return Arrays.stream(declared)
                .map(
                        one ->
                                one
                                        + " extends "
                                        + Arrays.stream(one.getBounds())
                                                .map(Type::getTypeName)
                                                .collect(joining(" & ")))
                .collect(joining(", ", "<", "> "));
    }
}
