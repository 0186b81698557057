/** Prints each of the given classes that cannot be loaded, with a tab and the error. */
final class LoadClasses {
    public static void main(String[] names) throws ClassNotFoundException {
        for (String name : names) {
            try {
                Class.forName(name, false, ClassLoader.getSystemClassLoader());
            } catch (LinkageError error) {
                System.out.println(name + "\t" + error);
            }
        }
    }
}
