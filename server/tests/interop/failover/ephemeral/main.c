// Two sessions of ZooKeeper's C client compete for an ephemeral node. ../holder_test.go describes the arguments and the protocol.

#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zookeeper/zookeeper.h>

static const char lock[] = "/c-lock", counter[] = "/c-counter";

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t written = PTHREAD_COND_INITIALIZER;
static char events[4096];
static int writes;
static sem_t connected, released;

static void record(const char *name, const char *event) {
    pthread_mutex_lock(&mutex);
    size_t used = strlen(events);
    snprintf(events + used, sizeof events - used, "%s%s %s", used ? ", " : "", name, event);
    pthread_mutex_unlock(&mutex);
}

static void report(void) {
    pthread_mutex_lock(&mutex);
    printf("[%s]\n", events);
    pthread_mutex_unlock(&mutex);
}

static void must(int code, const char *operation) {
    if (code != ZOK) {
        record(operation, zerror(code));
        report();
        _Exit(1);
    }
}

static void on_event(zhandle_t *handle, int type, int state, const char *path, void *name) {
    if (type == ZOO_DELETED_EVENT) {
        record(name, "leads");
        sem_post(&released);
    } else if (state == ZOO_CONNECTED_STATE) {
        sem_post(&connected);
    } else {
        record(name, "is not connected");
    }
}

static zhandle_t *open_session(char **arguments, char *name) {
    zhandle_t *handle = zookeeper_init(arguments[1], on_event, atoi(arguments[2]), NULL, name, 0);
    must(handle != NULL && sem_wait(&connected) == 0 ? ZOK : ZSYSTEMERROR, "connect:");
    return handle;
}

// Each write expects the version of the previous one, so a lost or repeated write fails.
static void *write_forever(void *handle) {
    for (int version = 0;; version++) {
        must(zoo_set(handle, counter, "", 0, version), "write:");
        pthread_mutex_lock(&mutex);
        writes++;
        pthread_cond_signal(&written);
        pthread_mutex_unlock(&mutex);
    }
    return NULL;
}

static void await_writes(void) {
    pthread_mutex_lock(&mutex);
    for (int before = writes; writes <= before + 1;) {
        pthread_cond_wait(&written, &mutex);
    }
    pthread_mutex_unlock(&mutex);
}

int main(int count, char **arguments) {
    setlinebuf(stdout);
    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    sem_init(&connected, 0, 0);
    sem_init(&released, 0, 0);
    zhandle_t *first = open_session(arguments, "first"), *second = open_session(arguments, "second");
    must(zoo_create(first, lock, "", 0, &ZOO_OPEN_ACL_UNSAFE, ZOO_EPHEMERAL, NULL, 0), "lock:");
    record("first", "leads");
    must(zoo_exists(second, lock, 1, NULL), "watch:");
    must(zoo_create(first, counter, "", 0, &ZOO_OPEN_ACL_UNSAFE, ZOO_PERSISTENT, NULL, 0), "create:");
    pthread_t writer;
    pthread_create(&writer, NULL, write_forever, first);
    report();
    for (char command[16]; scanf("%15s", command) == 1; report()) {
        if (strcmp(command, "release") == 0) {
            must(zoo_delete(first, lock, -1), "release:");
            sem_wait(&released);
        } else {
            await_writes();
        }
    }
    _Exit(0);
}
