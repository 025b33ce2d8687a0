// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.parser;

/** Thrown for invalid usage of a command. */
public final class MisuseException extends RuntimeException {

    public MisuseException(String sentence) {
        super(sentence, null, false, false);
    }
}
