// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import java.util.regex.Pattern;

/** Names of subjects: {@code orders-value} in the default context, {@code :.team:orders-value} in the context {@code .team}. */
public final class SubjectName {

    /** The context of subjects that name none. */
    public static final String DEFAULT_CONTEXT = ".";

    private static final String QUALIFIER = ":.";
    private static final int MAX_CHARS = 1_000;
    private static final Pattern CONTEXT = Pattern.compile("\\.[A-Za-z0-9._-]{0,254}");

    private SubjectName() {}

    /**
     * Returns the topic whose ACLs apply to a subject: the subject's name without its context, and without {@code -key}
     * or {@code -value}.
     */
    public static String topicOf(String subject) {
        String name = plain(subject);
        return name.endsWith("-value") || name.endsWith("-key") ? name.substring(0, name.lastIndexOf('-')) : name;
    }

    public static String contextOf(String subject) {
        if (!isQualified(subject)) {
            return DEFAULT_CONTEXT;
        }
        int end = subject.indexOf(':', 1);
        return subject.substring(1, end < 0 ? subject.length() : end);
    }

    static boolean isQualified(String subject) {
        return subject.startsWith(QUALIFIER);
    }

    /** Returns a subject's name without its context prefix; empty if the name consists of a context only. */
    static String plain(String subject) {
        if (!isQualified(subject)) {
            return subject;
        }
        int end = subject.indexOf(':', 1);
        return end < 0 ? "" : subject.substring(end + 1);
    }

    /**
     * Returns a subject's name with its context prefix, which the default context omits. {@code context} applies if the
     * name has no prefix.
     */
    static String in(String context, String subject) {
        String own = isQualified(subject) ? contextOf(subject) : context;
        return own.equals(DEFAULT_CONTEXT) ? plain(subject) : ":" + own + ":" + plain(subject);
    }

    /** Returns true if {@code scope} names this subject, or the context that contains it. */
    static boolean covers(String scope, String subject) {
        return plain(scope).isEmpty() ? contextOf(scope).equals(contextOf(subject)) : scope.equals(subject);
    }

    /** Rejects a name that must not be stored. */
    static void check(String subject) {
        if (subject.length() > MAX_CHARS || subject.chars().anyMatch(Character::isISOControl)) {
            throw RegistryError.INVALID_SUBJECT.because(
                    "A subject has at most " + MAX_CHARS + " characters, and no control characters");
        }
        if (!CONTEXT.matcher(contextOf(subject)).matches() || isQualified(plain(subject))) {
            throw RegistryError.INVALID_SUBJECT.because("The subject '" + subject
                    + "' must name one context of at most 255 letters, digits, dots, hyphens and underscores");
        }
    }
}
