// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import com.sun.management.OperatingSystemMXBean;
import io.tailrace.broker.time.Workers;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.internal.ContextBuilder;
import io.vertx.core.internal.FutureInternal;
import java.security.SecureRandom;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.time.Instant;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collector;
import java.util.stream.Collectors;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Replaces the calls by which the broker could see the real clock, real randomness or real threads. */
public final class StandIns {

    private StandIns() {}

    @Replaces(System.class)
    public static long currentTimeMillis() {
        return Scheduler.active().wallClockMs();
    }

    @Replaces(System.class)
    public static long nanoTime() {
        return Scheduler.active().nowNanos();
    }

    @Replaces(
            value = System.class,
            in = {"PingTimer", "WebSocketSession"})
    public static int identityHashCode(Object object) {
        return Scheduler.active().identityOf(object);
    }

    @Replaces(Instant.class)
    public static Instant now() {
        return Instant.ofEpochMilli(currentTimeMillis());
    }

    /** Vert.x would run the timeout of a future without a context on a global thread. */
    @Replaces(Future.class)
    public static <T> Future<T> timeout(Future<T> future, long delay, TimeUnit unit) {
        if (future instanceof FutureInternal<T> it && it.context() != null) {
            return future.timeout(delay, unit);
        }
        Promise<T> first = Promise.promise();
        future.onComplete(first::tryComplete, first::tryFail);
        ScheduledFuture<?> unused = newLoop().schedule(() -> first.tryFail(new TimeoutException()), delay, unit);
        return first.future();
    }

    /**
     * Every context has its own simulated thread already. A worker context would add a queue that takes tasks at once,
     * not at their simulated time.
     */
    @Replaces(DeploymentOptions.class)
    public static DeploymentOptions setThreadingModel(DeploymentOptions options, ThreadingModel ignored) {
        return options;
    }

    @Replaces(ContextBuilder.class)
    public static ContextBuilder withThreadingModel(ContextBuilder builder, ThreadingModel ignored) {
        return builder;
    }

    @Replaces(Workers.class)
    public static ScheduledExecutorService scheduled(String name) {
        return newLoop();
    }

    /** The submitter waits for its subtasks, so they run in its own task. */
    @Replaces(Workers.class)
    public static ExecutorService forSubtasks(String namePrefix, int maxThreads) {
        return new SimEventLoop(Scheduler.active().current().process()) {
            @Override
            public void execute(Runnable task) {
                task.run();
            }
        };
    }

    private static SimEventLoop newLoop() {
        return new SimEventLoop(Scheduler.active().current().process());
    }

    @Replaces(Runtime.class)
    public static long maxMemory(Runtime ignored) {
        return 512 << 20;
    }

    @Replaces(Runtime.class)
    public static int availableProcessors(Runtime ignored) {
        return 2;
    }

    @Replaces(OperatingSystemMXBean.class)
    public static double getCpuLoad(OperatingSystemMXBean ignored) {
        return 0;
    }

    @Replaces(UUID.class)
    public static UUID randomUUID() {
        return new UUID(randomLong(), randomLong());
    }

    @Replaces(Uuid.class)
    public static Uuid randomUuid() {
        return new Uuid(randomLong() >>> 1, randomLong());
    }

    @Replaces(ThreadLocalRandom.class)
    public static long nextLong(ThreadLocalRandom ignored) {
        return randomLong();
    }

    @Replaces(ThreadLocalRandom.class)
    public static long nextLong(ThreadLocalRandom ignored, long origin, long bound) {
        return Scheduler.active().noise().nextLong(origin, bound);
    }

    @Replaces(ThreadLocalRandom.class)
    public static int nextInt(ThreadLocalRandom ignored, int bound) {
        return Scheduler.active().noise().nextInt(bound);
    }

    @Replaces(Collections.class)
    public static void shuffle(List<?> list, Random random) {
        Collections.shuffle(
                list, random instanceof ThreadLocalRandom ? Scheduler.active().noise() : random);
    }

    /** PBKDF2 is slow on purpose, and each start of a node derives keys. */
    @Replaces(SecretKeyFactory.class)
    public static SecretKey generateSecret(SecretKeyFactory factory, KeySpec spec) throws InvalidKeySpecException {
        return factory.generateSecret(
                spec instanceof PBEKeySpec it
                        ? new PBEKeySpec(it.getPassword(), it.getSalt(), 1, it.getKeyLength())
                        : spec);
    }

    /** Replaces {@link AssertionError}. It reports itself, because a future could hide it. */
    public static final class FailedAssertion extends AssertionError {

        public FailedAssertion() {
            this("an assertion has failed");
        }

        public FailedAssertion(Object message) {
            this(String.valueOf(message), message instanceof Throwable cause ? cause : null);
        }

        public FailedAssertion(String message, Throwable cause) {
            super(message, cause);
            Scheduler scheduler = Scheduler.active();
            if (scheduler.current() == null || !scheduler.current().isHung()) {
                scheduler.violation("BROKEN_INVARIANT", this);
            }
        }
    }

    private static long randomLong() {
        return Scheduler.active().noise().nextLong();
    }

    /** Replaces {@link SecureRandom}. */
    public static final class SeededRandom extends SecureRandom {
        @Override
        public void nextBytes(byte[] bytes) {
            Scheduler.active().noise().nextBytes(bytes);
        }
    }

    // The JDK's own hash tables iterate in the order of identity hashes, such as those of lambdas and enums.

    @Replaces(ConcurrentHashMap.class)
    public static <E> Set<E> newKeySet() {
        return new CopyOnWriteArraySet<>();
    }

    @Replaces(ConcurrentHashMap.class)
    public static <E> Set<E> newKeySet(int unusedCapacity) {
        return newKeySet();
    }

    @Replaces(HashMap.class)
    public static <K, V> HashMap<K, V> newHashMap(int size) {
        return LinkedHashMap.newLinkedHashMap(size);
    }

    @Replaces(Collectors.class)
    public static <E> Collector<E, ?, Set<E>> toUnmodifiableSet() {
        return Collectors.collectingAndThen(StandIns.<E>toSet(), Collections::unmodifiableSet);
    }

    @Replaces(Collectors.class)
    public static <E> Collector<E, ?, Set<E>> toSet() {
        return Collectors.toCollection(LinkedHashSet::new);
    }

    @Replaces(Collectors.class)
    public static <E, K> Collector<E, ?, Map<K, List<E>>> groupingBy(Function<? super E, ? extends K> classifier) {
        return Collectors.groupingBy(classifier, LinkedHashMap::new, Collectors.toList());
    }

    // The JDK's immutable sets and maps iterate in an order that changes with each JVM.

    @Replaces(Set.class)
    @SuppressWarnings("unchecked")
    public static <E> Set<E> copyOf(Collection<? extends E> elements) {
        return elements instanceof OrderedSet ? (Set<E>) elements : new OrderedSet<>(elements);
    }

    @Replaces(Map.class)
    @SuppressWarnings("unchecked")
    public static <K, V> Map<K, V> copyOf(Map<? extends K, ? extends V> entries) {
        return entries instanceof OrderedMap ? (Map<K, V>) entries : new OrderedMap<>(entries);
    }

    private static final class OrderedSet<E> extends AbstractSet<E> {

        private final Set<E> elements;

        OrderedSet(Collection<? extends E> source) {
            elements = Collections.unmodifiableSet(new LinkedHashSet<>(source));
        }

        @Override
        public boolean contains(Object element) {
            return elements.contains(element);
        }

        @Override
        public Iterator<E> iterator() {
            return elements.iterator();
        }

        @Override
        public int size() {
            return elements.size();
        }
    }

    private static final class OrderedMap<K, V> extends AbstractMap<K, V> {

        private final Map<K, V> entries;

        OrderedMap(Map<? extends K, ? extends V> source) {
            entries = Collections.unmodifiableMap(new LinkedHashMap<>(source));
        }

        @Override
        public boolean containsKey(Object key) {
            return entries.containsKey(key);
        }

        @Override
        public V get(Object key) {
            return entries.get(key);
        }

        @Override
        public Set<Map.Entry<K, V>> entrySet() {
            return entries.entrySet();
        }
    }

    /**
     * Replaces {@link ConcurrentHashMap} where a variable has the type of an interface. Only one task runs at a time, so it needs no
     * lock. An iterator skips the keys that are removed or added meanwhile.
     */
    public static final class OrderedConcurrentMap<K, V> extends AbstractMap<K, V> implements ConcurrentMap<K, V> {
        private final Map<K, V> entries = new LinkedHashMap<>();

        public OrderedConcurrentMap() {}

        public OrderedConcurrentMap(int unusedCapacity) {}

        public OrderedConcurrentMap(Map<? extends K, ? extends V> source) {
            entries.putAll(source);
        }

        @Override
        public V get(Object key) {
            return entries.get(key);
        }

        @Override
        public boolean containsKey(Object key) {
            return entries.containsKey(key);
        }

        @Override
        public V put(K key, V value) {
            return entries.put(key, value);
        }

        @Override
        public V putIfAbsent(K key, V value) {
            return entries.putIfAbsent(key, value);
        }

        @Override
        public V remove(Object key) {
            return entries.remove(key);
        }

        @Override
        public boolean remove(Object key, Object value) {
            return entries.remove(key, value);
        }

        @Override
        public V replace(K key, V value) {
            return entries.replace(key, value);
        }

        @Override
        public boolean replace(K key, V oldValue, V newValue) {
            return entries.replace(key, oldValue, newValue);
        }

        @Override
        public Set<Map.Entry<K, V>> entrySet() {
            return new AbstractSet<>() {
                @Override
                public int size() {
                    return entries.size();
                }

                @Override
                public Iterator<Map.Entry<K, V>> iterator() {
                    Deque<Map.Entry<K, V>> rest = new ArrayDeque<>(entries.entrySet());
                    return new Iterator<>() {
                        private Map.Entry<K, V> last;

                        @Override
                        public boolean hasNext() {
                            while (!rest.isEmpty()
                                    && !entries.containsKey(rest.peek().getKey())) {
                                rest.remove();
                            }
                            return !rest.isEmpty();
                        }

                        @Override
                        public Map.Entry<K, V> next() {
                            last = rest.remove();
                            return last;
                        }

                        @Override
                        public void remove() {
                            entries.remove(last.getKey());
                        }
                    };
                }
            };
        }
    }

    @Replaces(LoggerFactory.class)
    public static Logger getLogger(Class<?> owner) {
        return new SimLogger(owner.getSimpleName());
    }
}
