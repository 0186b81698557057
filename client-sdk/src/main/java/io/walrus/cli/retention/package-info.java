/**
 * The commands that remove entries: retention rules, {@code trim} and {@code purge}. The warning
 * about a delay that outlasts the retention rule is here too.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.retention;
