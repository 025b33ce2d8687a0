// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.words;

/** The command line matches no command. */
public final class MisuseException extends RuntimeException {

    public MisuseException(String sentence) {
        super(sentence, null, false, false);
    }
}
