// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.tls;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The text between a BEGIN line and its END line (RFC 7468).
 *
 * @param isComplete false if one of these lines is missing
 */
record PemBlock(String label, String body, boolean isComplete) {

    private static final Pattern BOUNDARY = Pattern.compile("-----(BEGIN|END)([A-Z0-9#.\\s]{1,80})-----");
    private static final Pattern ENCRYPTION = Pattern.compile("DEK-Info:\\s*([\\w-]{1,40}),\\s*(\\p{XDigit}{16,32})");
    private static final Pattern HEADER = Pattern.compile("Proc-Type:\\s*4,\\s*ENCRYPTED|" + ENCRYPTION.pattern());

    /** Finds the blocks in a text, and ignores what is between them. */
    static List<PemBlock> findAll(String content) {
        // PEM is ASCII, so dropping zeros decodes UTF-16. Variables often hold escaped line breaks, and text from a
        // web page has no-break spaces.
        String text = content.replace("\0", "").replaceAll("\\\\[rn]", "\n").replaceAll("\\xC2?\\xA0", " ");
        List<PemBlock> blocks = new ArrayList<>();
        String open = null;
        int from = 0;
        Matcher boundary = BOUNDARY.matcher(text);
        while (boundary.find()) {
            String label = boundary.group(2).strip().replaceAll("\\s+", " ");
            boolean ends = boundary.group(1).equals("END");
            if (open != null || ends) {
                blocks.add(new PemBlock(
                        open == null ? label : open, text.substring(from, boundary.start()), open != null && ends));
            }
            open = ends ? null : label;
            from = boundary.end();
        }
        if (open != null) {
            blocks.add(new PemBlock(open, "", false));
        }
        return blocks;
    }

    /** Returns true if each line is commented out, as an operator does to disable a certificate. */
    boolean isComment() {
        return body.contains("#")
                && body.lines().allMatch(line -> line.isBlank() || line.strip().startsWith("#"));
    }

    /** Returns the cipher and the initialization vector of a key in OpenSSL's traditional encryption. */
    Optional<MatchResult> encryption() {
        return ENCRYPTION.matcher(body).results().findFirst();
    }

    /** @throws IllegalArgumentException if the block is damaged */
    byte[] decode() {
        if (!isComplete) {
            throw new IllegalArgumentException("a " + label + " is incomplete: its BEGIN or END line is missing");
        }
        String base64 = HEADER.matcher(body)
                .replaceAll("")
                .lines()
                .filter(line -> !line.contains(":"))
                .collect(Collectors.joining());
        try {
            return Base64.getDecoder().decode(base64.replaceAll("\\s", ""));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("a " + label + " is damaged: it is not valid Base64", e);
        }
    }

    @Override
    public String toString() {
        return label;
    }
}
