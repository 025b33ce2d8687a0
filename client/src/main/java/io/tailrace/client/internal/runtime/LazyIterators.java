// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import java.util.Collections;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Iterators that compute an element only when it is requested. The iterators of Java streams read ahead. */
public final class LazyIterators {

    private LazyIterators() {}

    /** @param make may return null, which the iterator passes on */
    public static <P, T> Iterator<@Nullable T> map(Iterable<P> all, Function<P, @Nullable T> make) {
        Iterator<P> rest = all.iterator();
        return new Iterator<>() {

            @Override
            public boolean hasNext() {
                return rest.hasNext();
            }

            @Override
            public @Nullable T next() {
                return make.apply(rest.next());
            }
        };
    }

    /** Returns an iterator over the elements of all iterators, in order. */
    public static <P, T> Iterator<@Nullable T> concat(Iterable<P> all, Function<P, Iterator<@Nullable T>> elements) {
        Iterator<P> rest = all.iterator();
        return new Iterator<>() {

            private Iterator<@Nullable T> current = Collections.emptyIterator();

            @Override
            public boolean hasNext() {
                while (!current.hasNext() && rest.hasNext()) {
                    current = elements.apply(rest.next());
                }
                return current.hasNext();
            }

            @Override
            public @Nullable T next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                return current.next();
            }
        };
    }
}
