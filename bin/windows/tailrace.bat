@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Tailrace's launcher for Windows, as bin/tailrace is elsewhere: builds when there is no jar, sets the JVM's flags, runs the command.
rem JAVA_HOME names the Java to use, TAILRACE_JVM_OPTS and KAFKA_HEAP_OPTS have further flags. The other files here come with their name as first word.
setlocal
for %%p in ("%~dp0..\..") do set "home=%%~fp"
set "built=%home%"
if not exist "%home%\tailrace.jar" set "built=%home%\verticles\target"
if defined JAVA_HOME set "java=%JAVA_HOME:"=%\bin\java.exe"
if not defined JAVA_HOME for %%j in (java.exe) do set "java=%%~$PATH:j"
if not defined java set "java=java.exe"
if not exist "%java%" echo tailrace: needs Java 21 or newer, and there is no %java%. Install one, or set JAVA_HOME.>&2& exit /b 1
set "version=21"
for %%j in ("%java%") do set "release=%%~dpj..\release"
if exist "%release%" for /f "usebackq tokens=1,2 delims=.=" %%a in ("%release%") do if "%%a"=="JAVA_VERSION" set "version=%%b"
set "version=%version:"=%"
if %version% lss 21 echo tailrace: needs Java 21 or newer; %java% is %version%. Install a newer one, or set JAVA_HOME.>&2& exit /b 1

if exist "%built%\tailrace.jar" goto run
echo Building Tailrace (once, a minute or more) ...
call mvn -q -B -f "%home%\pom.xml" -P launcher -DskipTests -Dspotless.check.skip=true -Denforcer.skip=true -pl verticles -am package
if errorlevel 1 exit /b 1

:run
set "kind=command"
if "%~1"=="start" set "kind=broker"
if "%~1"=="kafka-server-start" set "kind=broker"
if "%~1"=="bench" set "kind=bench"
if "%~1"=="restore" set "kind=restore"
if "%~1"=="recover" set "kind=restore"
rem Further variables of Kafka's scripts, for commands with Kafka's names: docs/reference/commands.md.
set "kafka="
set "logs="
set "called=%~1 "
if "%~1"=="kafka-server-stop" goto flags
if not "%called:~0,6%"=="kafka-" if not "%called:~0,8%"=="connect-" goto flags
if not defined JAVA_DEBUG_PORT set "JAVA_DEBUG_PORT=5005"
if not defined DEBUG_SUSPEND_FLAG set "DEBUG_SUSPEND_FLAG=n"
if not defined JAVA_DEBUG_OPTS set "JAVA_DEBUG_OPTS=-agentlib:jdwp=transport=dt_socket,server=y,suspend=%DEBUG_SUSPEND_FLAG%,address=%JAVA_DEBUG_PORT%"
if not defined KAFKA_DEBUG set "JAVA_DEBUG_OPTS="
set kafka=%KAFKA_JVM_PERFORMANCE_OPTS% %KAFKA_GC_LOG_OPTS% %JAVA_DEBUG_OPTS%
if not "%~1"=="kafka-server-start" goto flags
if not defined LOG_DIR goto flags
rem The dot keeps a final backslash from escaping the quote.
set logs="-Dkafka.logs.dir=%LOG_DIR:"=%\."

:flags
set "given= %kafka% %KAFKA_OPTS% %KAFKA_HEAP_OPTS% %TAILRACE_JVM_OPTS%"
set "given=%given:"=%"
rem The JVM refuses to start if two collectors are selected.
set "collector="
set "others=%given:+UseG1GC=%"
set "others=%others:+UseZGC=%"
set "others=%others:+UseShenandoahGC=%"
set "others=%others:+UseParallelGC=%"
set "others=%others:+UseSerialGC=%"
if not "%others%"=="%given%" set "collector=-XX:-UseSerialGC -XX:-UseParallelGC"
rem The JVM refuses a maximum heap below the initial heap.
set "others=%given:-Xmx=%"
set "others=%others:MaxHeapSize=%"
set "begin="
if "%kind%"=="broker" if not "%others%"=="%given%" set "begin=-Xms0"
rem JMX of a broker, as by Kafka's scripts: docs/reference/jmx.md.
set "jmx="
if not "%kind%"=="broker" goto java
if not "%given:-javaagent=%"=="%given%" set "jmx=-Dtailrace.jmx=true"
if defined JMX_PORT set "jmx=-Dcom.sun.management.jmxremote.port=%JMX_PORT% -Dcom.sun.management.jmxremote.rmi.port=%JMX_PORT%"
if defined JMX_PORT if not defined KAFKA_JMX_OPTS set "KAFKA_JMX_OPTS=-Dcom.sun.management.jmxremote.authenticate=false -Dcom.sun.management.jmxremote.ssl=false"
if defined KAFKA_JMX_OPTS set jmx=-Dtailrace.jmx=true %jmx% %KAFKA_JMX_OPTS%

:java
rem Java 21 does not know the second flag, and need not.
"%java%" -XX:+IgnoreUnrecognizedVMOptions --sun-misc-unsafe-memory-access=allow "@%home%\bin\jvm\common" "@%home%\bin\jvm\%kind%" %begin% %collector% %logs% %jmx% %kafka% %KAFKA_OPTS% %KAFKA_HEAP_OPTS% %TAILRACE_JVM_OPTS% "-Dtailrace.home=%home%" -jar "%built%\tailrace.jar" %*
