@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Tailrace's launcher for Windows, as bin/tailrace is elsewhere: builds when there is no jar, sets the JVM's flags, runs the command.
rem JAVA_HOME names the Java to use, TAILRACE_JVM_OPTS and KAFKA_HEAP_OPTS have further flags. The other files here come with their name as first word.
rem TAILRACE_HEAP and TAILRACE_DIRECT_MEMORY replace the shares of the machine: docs/operations/jvm.md.
setlocal
for %%p in ("%~dp0..\..") do set "home=%%~fp"
set "built=%home%"
if not exist "%home%\tailrace.jar" set "built=%home%\verticles\target"
if defined JAVA_HOME set "java=%JAVA_HOME:"=%\bin\java.exe"
if not defined JAVA_HOME for %%j in (java.exe) do set "java=%%~$PATH:j"
if not defined java set "java=java.exe"
if not exist "%java%" echo tailrace: needs Java 25 or newer, and there is no %java%. Install one, or set JAVA_HOME.>&2& exit /b 1
set "version=25"
for %%j in ("%java%") do set "release=%%~dpj..\release"
if exist "%release%" for /f "usebackq tokens=1,2 delims=.=" %%a in ("%release%") do if "%%a"=="JAVA_VERSION" set "version=%%b"
set "version=%version:"=%"
if %version% lss 25 echo tailrace: needs Java 25 or newer; %java% is %version%. Install a newer one, or set JAVA_HOME.>&2& exit /b 1

if exist "%built%\tailrace.jar" goto run
echo Building Tailrace (once, a minute or more) ...
for %%m in (mvn.cmd) do set "maven=%%~$PATH:m"
if not defined maven set "maven=%home%\mvnw.cmd"
call "%maven%" -q -B -f "%home%\pom.xml" -P launcher -DskipTests -Dspotless.check.skip=true -Denforcer.skip=true -pl "verticles,bench/drivers" -am package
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
set "sizes="
if defined TAILRACE_DIRECT_MEMORY set "sizes=-XX:MaxDirectMemorySize=%TAILRACE_DIRECT_MEMORY%"
if defined TAILRACE_HEAP set "sizes=%sizes% -Xmx%TAILRACE_HEAP%"
set "given= %JAVA_TOOL_OPTIONS% %JDK_JAVA_OPTIONS% %kafka% %KAFKA_OPTS% %KAFKA_HEAP_OPTS% %sizes% %TAILRACE_JVM_OPTS% %_JAVA_OPTIONS% "
set "given=%given:"=%"
rem The JVM refuses to start if two collectors are selected. The user's is repeated, as the JVM reads its own variables first.
set "collector="
if not "%given:+UseG1GC=%"=="%given%" set "collector=G1"
if not "%given:+UseZGC=%"=="%given%" set "collector=Z"
if not "%given:+UseShenandoahGC=%"=="%given%" set "collector=Shenandoah"
if not "%given:+UseParallelGC=%"=="%given%" set "collector=Parallel"
if not "%given:+UseSerialGC=%"=="%given%" set "collector=Serial"
if defined collector set "collector=-XX:-UseSerialGC -XX:-UseParallelGC -XX:+Use%collector%GC"
set "begin="
rem This command hashes the password of each user, and only the C2 compiler has intrinsics for SHA-2.
if "%~1"=="apply" set "begin=-XX:TieredStopAtLevel=4"
rem Only a checkout has this folder, with the commands "bench features" and "bench gateway".
if "%kind%"=="bench" set begin="-Dtailrace.bench.drivers=%home%\bench\drivers\target\classes"
if "%kind%"=="broker" call :size_broker
rem JMX of a broker, as by Kafka's scripts: docs/reference/jmx.md.
set "jmx="
if not "%kind%"=="broker" goto java
if not "%given:-javaagent=%"=="%given%" set "jmx=-Dtailrace.jmx=true"
if defined JMX_PORT set "jmx=-Dcom.sun.management.jmxremote.port=%JMX_PORT% -Dcom.sun.management.jmxremote.rmi.port=%JMX_PORT%"
if defined JMX_PORT if not defined KAFKA_JMX_OPTS set "KAFKA_JMX_OPTS=-Dcom.sun.management.jmxremote.authenticate=false -Dcom.sun.management.jmxremote.ssl=false -Dcom.sun.management.jmxremote.host=127.0.0.1 -Djava.rmi.server.hostname=127.0.0.1"
if defined KAFKA_JMX_OPTS set jmx=-Dtailrace.jmx=true %jmx% %KAFKA_JMX_OPTS%

:java
"%java%" --sun-misc-unsafe-memory-access=allow "@%home%\bin\jvm\common" "@%home%\bin\jvm\%kind%" %begin% %collector% %logs% %jmx% %kafka% %KAFKA_OPTS% %KAFKA_HEAP_OPTS% %sizes% %TAILRACE_JVM_OPTS% "-Dtailrace.home=%home%" -jar "%built%\tailrace.jar" %*
exit /b %errorlevel%

rem Sets begin to the flags for a broker's heap, buffers, cores and collector, by the rule of bin/tailrace.
:size_broker
rem The JVM's default heap is a quarter of the memory. Asking it is quicker than starting PowerShell.
setlocal
set "JAVA_TOOL_OPTIONS="
set "JDK_JAVA_OPTIONS="
set "_JAVA_OPTIONS="
set "report=%TEMP%\tailrace-%RANDOM%-%TIME:~-2%.txt"
"%java%" -XX:+UseSerialGC -Xms8m -XX:MaxRAMPercentage=25 -XX:+PrintFlagsFinal -version > "%report%" 2> nul
set "value=512m"
if exist "%report%" for /f "usebackq tokens=2,4" %%a in ("%report%") do if "%%a"=="MaxHeapSize" set "value=%%b"
del "%report%" 2> nul
endlocal & set "value=%value%"
call :to_mib
set /a "memory=mib*4"
call :read_choices
set "value=%max_ram%"
call :to_mib
set "limited="
if %mib% gtr 0 if %mib% leq %memory% set "limited=true"
if defined limited set "memory=%mib%"
set /a "quarter=memory/4, heap=memory/4, buffers=memory*3/8, cores=memory/128"
if %cores% lss 2 set "cores=2"
if defined limited goto chosen_heap
if %heap% lss 512 set "heap=512"
if %heap% gtr 31744 set "heap=31744"
if %buffers% lss 512 set "buffers=512"
:chosen_heap
set "default_heap=%heap%"
if defined percent set /a "heap=quarter*percent/25"
set "value=%initial%"
call :to_mib
if %mib% gtr %heap% set "heap=%mib%"
set "value=%max_heap%"
call :to_mib
if defined value set "heap=%mib%"
rem Beside a larger heap, the buffers get half of the rest.
set /a "half=memory/2-heap/2"
if %half% lss 128 set "half=128"
if %heap% gtr %default_heap% if %half% lss %buffers% set "buffers=%half%"
rem With -Xms0, a heap has its full size from the start.
if not defined initial if defined value set "initial=0"
if not defined initial if %heap% lss 512 set "initial=0"
if defined initial set "begin=-Xms%initial%"
if not defined value set "value=%heap%m"
set "begin=%begin% -Xmx%value%"
set "value=%max_buffers%"
if not defined value set "value=%buffers%m"
set "begin=%begin% -XX:MaxDirectMemorySize=%value%"
if defined limited set "begin=%begin% -Dtailrace.memory.mib=%memory%"
set "value=%chosen_cores%"
set /a "present=NUMBER_OF_PROCESSORS"
if not defined value if %present% gtr %cores% set "begin=%begin% -XX:ActiveProcessorCount=%cores%"
if %present% gtr 0 if %present% lss %cores% set "cores=%present%"
if defined value set "cores=%value%"
if defined collector exit /b
if %heap% leq 512 exit /b
set /a "young=cores*32, third=heap/3"
if %young% gtr %third% set "young=%third%"
set begin=%begin% "@%home%\bin\jvm\large-heap" -XX:MaxNewSize=%young%m
exit /b

rem Reads the user's sizes word by word; the last one wins.
:read_choices
for %%v in (max_heap initial percent max_ram max_buffers chosen_cores) do set "%%v="
set "rest=%given:;=% .end ."
:next_word
for /f "tokens=1" %%a in ("%rest%") do set "word=%%a"
for /f "tokens=1,*" %%a in ("%rest%") do set "rest=%%b"
if "%word%"==".end" exit /b
if "%word:~0,4%"=="-Xmx" set "max_heap=%word:-Xmx=%"
if "%word:~0,4%"=="-Xms" set "initial=%word:-Xms=%"
for /f "tokens=1,2 delims=.=" %%a in ("%word%") do (
  if "%%a"=="-XX:MaxHeapSize" set "max_heap=%%b"
  if "%%a"=="-XX:MaxRAM" set "max_ram=%%b"
  if "%%a"=="-XX:MaxRAMPercentage" set "percent=%%b"
  if "%%a"=="-XX:MaxDirectMemorySize" set "max_buffers=%%b"
  if "%%a"=="-XX:ActiveProcessorCount" set "chosen_cores=%%b"
)
goto next_word

rem Sets mib from a size in value, such as 2g. Numbers have only 32 bits here, so bytes lose their last four digits first.
:to_mib
set "mib=0"
if not defined value exit /b
set "unit=%value:~-1%"
set "number=%value:~0,-1%"
set "short=%value:~0,-4%"
set /a "mib=short*10/1049"
if /i "%unit%"=="k" set /a "mib=number/1024"
if /i "%unit%"=="m" set /a "mib=number"
if /i "%unit%"=="g" set /a "mib=number*1024"
exit /b
