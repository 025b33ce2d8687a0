// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamRequest;
import java.util.Arrays;
import java.util.List;

/**
 * Makes and compares the entity tags of a topic's streams: {@code TOPIC_ID:FROM:END}, then {@code :c} if the stream is
 * closed, and {@code :gz} for a client that gets compressed responses.
 *
 * @param prefix the topic's id and a colon, because a topic that is created again repeats its offsets
 */
record EntityTags(String prefix) {

    private static final String CLOSED = ":c";
    private static final String COMPRESSED = ":gz";
    private static final String NO_VERSION = "?";

    String tag(String from, StreamReply end, boolean isCompressed) {
        return '"' + unquoted(from, end) + (isCompressed ? COMPRESSED : "") + '"';
    }

    private String unquoted(String from, StreamReply end) {
        return prefix + from + ':' + end.offset() + (end.closed() ? CLOSED : "");
    }

    /** Returns true if If-None-Match names this response. The comparison is weak, because proxies mark the tags of what they compress. */
    boolean isUnmodified(List<String> ifNoneMatch, String from, StreamReply end) {
        return split(ifNoneMatch).stream()
                .map(tag -> tag.startsWith("W/") ? tag.substring(2) : tag)
                .anyMatch(tag -> tag.equals("*") || tag.replace(COMPRESSED, "").equals(unquoted(from, end)));
    }

    /** Returns true if there is no If-Match, or it names the stream's version. */
    boolean matches(List<String> ifMatch, StreamReply end) {
        List<String> versions = versions(ifMatch, true);
        return versions.isEmpty()
                || versions.contains(StreamRequest.PRESENT)
                || versions.contains(end.offset())
                || !end.closed() && versions.contains(end.offset() + StreamRequest.WHILE_OPEN);
    }

    /**
     * Returns the versions that If-Match names by strong tags or offsets. Anything else becomes a version that matches
     * nothing, because it must not make a write unconditional.
     *
     * @param mindsClosure whether the tag of an open stream stops matching when the stream is closed
     */
    List<String> versions(List<String> ifMatch, boolean mindsClosure) {
        return split(ifMatch).stream().map(tag -> version(tag, mindsClosure)).toList();
    }

    private String version(String tag, boolean mindsClosure) {
        if (tag.equals(StreamRequest.PRESENT) || StreamOffset.isValid(tag)) {
            return tag;
        }
        String[] parts = tag.split(":", 4);
        if (!tag.startsWith(prefix) || parts.length < 3 || !StreamOffset.isValid(parts[2])) {
            return NO_VERSION;
        }
        return mindsClosure && !tag.replace(COMPRESSED, "").endsWith(CLOSED)
                ? parts[2] + StreamRequest.WHILE_OPEN
                : parts[2];
    }

    private static List<String> split(List<String> lines) {
        return lines.stream()
                .flatMap(line -> Arrays.stream(line.split(",", -1)))
                .map(tag -> tag.strip().replace("\"", ""))
                .toList();
    }
}
