/**
 * The coordinators of transactions, and the interface through which both protocols reach them. This
 * package is internal.
 */
package io.walrus.node.transaction;
