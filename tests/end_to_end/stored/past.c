// For LD_PRELOAD: the wall clock is two years behind. libfaketime lacks cnd_timedwait, which librdkafka needs.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <sys/time.h>
#include <threads.h>
#include <time.h>

#define SHIFT (2 * 365 * 86400L)
#define NEXT(name) static __typeof__(name)* next; if (!next) next = dlsym(RTLD_NEXT, #name)

int clock_gettime(clockid_t clock, struct timespec* now) {
  NEXT(clock_gettime);
  const int result = next(clock, now);
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) now->tv_sec -= SHIFT;
  return result;
}
int timespec_get(struct timespec* now, int base) { return clock_gettime(CLOCK_REALTIME, now), base; }
int gettimeofday(struct timeval* now, void* zone) {
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  *now = (struct timeval){exact.tv_sec, exact.tv_nsec / 1000};
  return 0;
}
time_t time(time_t* out) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return out ? *out = now.tv_sec : now.tv_sec;
}

// A deadline of the monotonic clock is far smaller than one of the wall clock.
static struct timespec real(const struct timespec* end) {
  return (struct timespec){end->tv_sec + (end->tv_sec > 1500000000 ? SHIFT : 0), end->tv_nsec};
}
int cnd_timedwait(cnd_t* condition, mtx_t* mutex, const struct timespec* end) {
  NEXT(cnd_timedwait);
  const struct timespec shifted = real(end);
  return next(condition, mutex, &shifted);
}
int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const struct timespec* end) {
  NEXT(pthread_cond_timedwait);
  const struct timespec shifted = real(end);
  return next(condition, mutex, &shifted);
}
