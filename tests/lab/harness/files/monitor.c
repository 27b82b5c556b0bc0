/* LD_PRELOAD this into a monitor: its clock is half a second fast while the file FAST exists, and its disk needs 1.2 s for each
   write while SLOW does.
   Not libfaketime, because ceph-mon hangs at startup with it. */
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *now)
{
    int failed = syscall(SYS_clock_gettime, clock, now);

    if (!failed && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) && !access(FAST, F_OK)) {
        now->tv_nsec += 500000000;
        if (now->tv_nsec >= 1000000000) {
            now->tv_nsec -= 1000000000;
            now->tv_sec++;
        }
    }
    return failed;
}

int fdatasync(int file)
{
    if (!access(SLOW, F_OK))
        usleep(1200000);
    return syscall(SYS_fdatasync, file);
}
