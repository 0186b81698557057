/**
 * A shop that keeps all of its state in Walrus. {@code ShopVerticle} turns HTTP requests into
 * commands, {@code Orders} stores them as events, and {@code Sales} counts the shipped units of
 * each product from those events.
 */
package io.walrus.example;
