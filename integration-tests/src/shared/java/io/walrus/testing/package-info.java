/**
 * Test support that every module compiles with its own tests: the defaults for waiting, and the
 * record and summary of a run.
 */
package io.walrus.testing;
