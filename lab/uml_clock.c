/* Loaded into each program of a node of the driver uml, whose kernel makes a system call of each look at the clock.
 *
 * On a server, that is a few instructions, and QEMU and Ceph do it more often than anything else. So the kernel is asked
 * 20 times a second, and the processor's counter gives the time in between.
 */
#define _GNU_SOURCE
#include <stdatomic.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

#define SECOND 1000000000LL
#define VALID (SECOND / 20)
/* An answer that took longer says too little about the counter. */
#define PROMPT_CYCLES 1000000
#define OWN static __thread __attribute__((tls_model("initial-exec")))

struct reading { int64_t cycles, time; };
/* Of CLOCK_REALTIME and CLOCK_MONOTONIC. The rate is in nanoseconds per cycle, and 0 until it is known. */
OWN struct reading first, last[2];
static _Atomic double rate;
static _Atomic int64_t latest;

static int64_t ask(clockid_t clock)
{
	struct timespec answer;
	int64_t before = __rdtsc();
	syscall(SYS_clock_gettime, clock, &answer);
	struct reading now = { __rdtsc(), answer.tv_sec * SECOND + answer.tv_nsec };

	if (now.cycles - before < PROMPT_CYCLES) {
		last[clock] = now;
		if (clock == CLOCK_MONOTONIC && !first.cycles)
			first = now;
		else if (clock == CLOCK_MONOTONIC && now.time - first.time > SECOND)
			rate = (double)(now.time - first.time) / (now.cycles - first.cycles);
	}
	return now.time;
}

int clock_gettime(clockid_t clock, struct timespec *result)
{
	clockid_t fine = clock == CLOCK_REALTIME_COARSE ? CLOCK_REALTIME : clock == CLOCK_MONOTONIC_COARSE ? CLOCK_MONOTONIC : clock;
	if (fine != CLOCK_REALTIME && fine != CLOCK_MONOTONIC)
		return syscall(SYS_clock_gettime, clock, result);

	double passed = ((int64_t)__rdtsc() - last[fine].cycles) * rate;
	int64_t now = passed > 0 && passed < VALID ? last[fine].time + (int64_t)passed : ask(fine);

	/* No thread may see an earlier time than another one has seen. */
	if (fine == CLOCK_MONOTONIC) {
		int64_t seen = latest;
		while (seen < now && !atomic_compare_exchange_weak(&latest, &seen, now))
			;
		now = seen > now ? seen : now;
	}
	*result = (struct timespec){ now / SECOND, now % SECOND };
	return 0;
}

int gettimeofday(struct timeval *restrict result, void *restrict zone)
{
	struct timespec now;
	if (zone)
		return syscall(SYS_gettimeofday, result, zone);
	clock_gettime(CLOCK_REALTIME, &now);
	*result = (struct timeval){ now.tv_sec, now.tv_nsec / 1000 };
	return 0;
}

time_t time(time_t *result)
{
	struct timespec now;
	clock_gettime(CLOCK_REALTIME, &now);
	if (result)
		*result = now.tv_sec;
	return now.tv_sec;
}
