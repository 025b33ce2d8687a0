// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

/** A job cannot run, because the program that the message names is not installed. */
final class MissingToolException extends Exception {

    MissingToolException(String tool) {
        super(tool);
    }
}
