// The driver for ZooKeeper's C client. ../libraries.py describes the protocol.

#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zookeeper/zookeeper.h>

enum { MAX_SESSIONS = 256, MAX_VALUE = 2 << 20 };

static struct session {
    zhandle_t *handle;
    sem_t connected;
} sessions[MAX_SESSIONS];

static char zeros[MAX_VALUE];

struct command {
    int key, session, number;
    char verb[16], argument[256];
};

static void on_event(zhandle_t *handle, int type, int state, const char *path, void *session) {
    if (state == ZOO_CONNECTED_STATE) {
        sem_post(&((struct session *)session)->connected);
    }
}

struct completion {
    sem_t done;
    int code;
};

static void on_completion(int code, const void *data) {
    struct completion *completion = (struct completion *)data;
    completion->code = code;
    sem_post(&completion->done);
}

static void on_change(zhandle_t *handle, int type, int state, const char *path, void *changed) {
    if (type == ZOO_CHANGED_EVENT) {
        sem_post(changed);
    }
}

static int watch(zhandle_t *handle, const char *path) {
    sem_t changed;
    sem_init(&changed, 0, 0);
    struct Stat stat;
    int code = zoo_wexists(handle, path, on_change, &changed, &stat);
    if (code == ZOK) {
        sem_wait(&changed);
    }
    return code;
}

static int multi(zhandle_t *handle, const struct command *c) {
    zoo_op_t ops[3];
    zoo_op_result_t results[3];
    struct Stat stat;
    zoo_check_op_init(&ops[0], c->argument, -1);
    zoo_set_op_init(&ops[1], c->argument, zeros, c->number, -1, &stat);
    zoo_check_op_init(&ops[2], c->argument, -1);
    if (strcmp(c->verb, "multi") == 0) {
        return zoo_multi(handle, 3, ops, results);
    }
    struct completion completion;
    sem_init(&completion.done, 0, 0);
    int code = zoo_amulti(handle, 3, ops, results, on_completion, &completion);
    if (code != ZOK) {
        return code;
    }
    sem_wait(&completion.done);
    return completion.code;
}

static int execute(const struct command *c, char *value, int size) {
    struct session *s = &sessions[c->session];
    if (strcmp(c->verb, "connect") == 0) {
        sem_init(&s->connected, 0, 0);
        s->handle = zookeeper_init(c->argument, on_event, c->number, NULL, s, 0);
        return s->handle != NULL && sem_wait(&s->connected) == 0 ? ZOK : ZSYSTEMERROR;
    }
    if (strcmp(c->verb, "get") == 0) {
        return zoo_get(s->handle, c->argument, 0, value, &size, NULL);
    }
    if (strcmp(c->verb, "watch") == 0) {
        return watch(s->handle, c->argument);
    }
    if (strcmp(c->verb, "set") == 0) {
        return zoo_set(s->handle, c->argument, zeros, c->number, -1);
    }
    if (strcmp(c->verb, "multi") == 0 || strcmp(c->verb, "async") == 0) {
        return multi(s->handle, c);
    }
    return zoo_add_auth(s->handle, "digest", c->argument, strlen(c->argument), NULL, NULL);
}

static void *serve(void *command) {
    struct command *c = command;
    char value[256] = "";
    int code = execute(c, value, sizeof value - 1);
    if (code == ZOK) {
        printf("%d ok %s\n", c->key, value);
    } else if (strcmp(zerror(code), "unknown error") == 0) {
        printf("%d error unknown\n", c->key);
    } else {
        printf("%d error %d\n", c->key, code);
    }
    free(c);
    return NULL;
}

int main(void) {
    signal(SIGPIPE, SIG_IGN);
    setlinebuf(stdout);
    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    struct command c;
    while (scanf("%d %15s %d %255s %d", &c.key, c.verb, &c.session, c.argument, &c.number) == 5) {
        if (c.session >= MAX_SESSIONS || c.number > MAX_VALUE) {
            return 1;
        }
        pthread_t thread;
        pthread_create(&thread, NULL, serve, memcpy(malloc(sizeof c), &c, sizeof c));
        pthread_detach(thread);
    }
    return 0;
}
