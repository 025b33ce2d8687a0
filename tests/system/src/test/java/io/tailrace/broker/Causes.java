// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Declares errors for all fixtures that close during this test, on its thread or on one that it creates. A fixture that
 * several tests share needs its {@code expectError} instead.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(Causes.Declared.class)
public @interface Causes {

    Harm[] value() default {};

    /** Further errors, each by a part of its line or stack trace. */
    String[] errors() default {};

    /** Keeps the declarations of the test that each thread runs. */
    final class Declared implements BeforeEachCallback, AfterEachCallback {

        static final ThreadLocal<List<String>> ERRORS = new InheritableThreadLocal<>() {
            @Override
            protected List<String> initialValue() {
                return List.of();
            }
        };

        @Override
        public void beforeEach(ExtensionContext context) {
            Causes causes = context.getRequiredTestMethod().getAnnotation(Causes.class);
            ERRORS.set(Stream.concat(
                            Stream.of(causes.value()).flatMap(it -> Stream.of(it.errors())), Stream.of(causes.errors()))
                    .collect(Collectors.toCollection(CopyOnWriteArrayList::new)));
        }

        @Override
        public void afterEach(ExtensionContext context) {
            ERRORS.get().clear(); // a thread that has inherited the list may outlive the test
            ERRORS.remove();
        }
    }
}
