package io.walrus.example;

/** Something that has happened to an order. It is stored as JSON. */
record OrderEvent(Type type, String order, String product, int quantity) {

    enum Type {
        PLACED,
        SHIPPED,
        CANCELLED
    }
}
