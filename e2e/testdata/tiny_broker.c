// A single broker in memory, for the test of --coverage. It has one version of six requests, and
// trusts its clients. Usage: tiny_broker 127.0.0.1:PORT ADVERTISED_HOST:PORT
#include <arpa/inet.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PRODUCE, FETCH, LIST_OFFSETS, METADATA, API_VERSIONS = 18, CREATE_TOPICS };
enum { UNKNOWN_TOPIC = 3, UNSUPPORTED_VERSION = 35, TOPIC_EXISTS = 36 };
enum { NODE = 1, MOST_TOPICS = 64, MOST_PARTITIONS = 16, MOST_BATCHES = 1 << 14, MOST_BYTES = 16 << 20 };

typedef struct { uint8_t *bytes; int64_t size, end; } Batch;
typedef struct { Batch batches[MOST_BATCHES]; int count; int64_t end; } Log;
typedef struct { char name[256]; int partitions; Log logs[MOST_PARTITIONS]; } Topic;
typedef struct { uint8_t *in, *out; } Exchange;

static Topic topics[MOST_TOPICS];
static int topic_count;
static char advertised_host[256];
static int advertised_port;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static int64_t get(Exchange *x, int bytes) {
  int64_t n = (int8_t)*x->in++;
  while (--bytes > 0) n = n * 256 + *x->in++;
  return n;
}

static void put(Exchange *x, int bytes, int64_t n) {
  while (bytes-- > 0) *x->out++ = n >> 8 * bytes;
}

static int64_t echo(Exchange *x, int bytes) {
  int64_t n = get(x, bytes);
  put(x, bytes, n);
  return n;
}

static void put_text(Exchange *x, const char *text) {
  put(x, 2, strlen(text));
  x->out = (uint8_t *)stpcpy((char *)x->out, text);
}

static void get_text(Exchange *x, char text[256]) {
  int length = get(x, 2);
  length = length < 0 ? 0 : length;
  snprintf(text, 256, "%.*s", length, x->in);
  x->in += length;
}

static Topic *find(const char *name) {
  for (int i = 0; i < topic_count; i++)
    if (strcmp(topics[i].name, name) == 0) return &topics[i];
  return NULL;
}

static void api_versions(Exchange *x, int version) {
  static const int offered[][2] = {{PRODUCE, 3}, {FETCH, 4}, {LIST_OFFSETS, 1}, {METADATA, 1}, {API_VERSIONS, 0}, {CREATE_TOPICS, 0}};
  put(x, 2, version > 0 ? UNSUPPORTED_VERSION : 0);
  put(x, 4, 6);
  for (int i = 0; i < 6; i++) {
    put(x, 2, offered[i][0]);
    put(x, 2, offered[i][1]);
    put(x, 2, offered[i][1]);
  }
}

static void describe(Exchange *x, const char *name) {
  Topic *t = find(name);
  put(x, 2, t ? 0 : UNKNOWN_TOPIC);
  put_text(x, name);
  put(x, 1, 0);
  put(x, 4, t ? t->partitions : 0);
  for (int p = 0; t && p < t->partitions; p++) {
    put(x, 2, 0);
    put(x, 4, p);
    for (int i = 0; i < 5; i++) put(x, 4, NODE); // the leader, and two lists of it alone
  }
}

static void metadata(Exchange *x) {
  char name[256];
  put(x, 4, 1);
  put(x, 4, NODE);
  put_text(x, advertised_host);
  put(x, 4, advertised_port);
  put(x, 2, -1);
  put(x, 4, NODE);
  int asked = get(x, 4);
  put(x, 4, asked < 0 ? topic_count : asked);
  for (int i = 0; asked < 0 && i < topic_count; i++) describe(x, topics[i].name);
  for (int i = 0; i < asked; i++) {
    get_text(x, name);
    describe(x, name);
  }
}

static void create_topics(Exchange *x) {
  char name[256], ignored[256];
  for (int left = echo(x, 4); left > 0; left--) {
    get_text(x, name);
    int partitions = get(x, 4);
    x->in += 2 + 4; // the replication factor, and no assignment
    for (int texts = 2 * get(x, 4); texts > 0; texts--) get_text(x, ignored);
    put_text(x, name);
    put(x, 2, find(name) ? TOPIC_EXISTS : 0);
    if (find(name) || topic_count == MOST_TOPICS || partitions > MOST_PARTITIONS) continue;
    strcpy(topics[topic_count].name, name);
    topics[topic_count++].partitions = partitions;
  }
}

static void append(Exchange *x, Log *log) {
  int64_t size = get(x, 4);
  put(x, 8, log ? log->end : -1);
  put(x, 8, -1);
  if (log && log->count < MOST_BATCHES) {
    uint8_t *copy = memcpy(malloc(size), x->in, size);
    Exchange header = {.in = copy + 23, .out = copy}; // its last offset delta, and its first offset
    put(&header, 8, log->end);
    log->end += get(&header, 4) + 1;
    log->batches[log->count++] = (Batch){copy, size, log->end};
  }
  x->in += size;
}

static void read_batches(Exchange *x, Log *log) {
  int64_t from = get(x, 8), size = 0;
  get(x, 4);
  put(x, 8, log ? log->end : -1);
  put(x, 8, log ? log->end : -1);
  put(x, 4, 0);
  for (int i = 0; log && i < log->count && size < MOST_BYTES / 64; i++) {
    Batch b = log->batches[i];
    if (b.end <= from) continue;
    memcpy(x->out + 4 + size, b.bytes, b.size);
    size += b.size;
  }
  put(x, 4, size);
  x->out += size;
}

static void list_offset(Exchange *x, Log *log) {
  int is_latest = get(x, 8) == -1;
  put(x, 8, -1);
  put(x, 8, log && is_latest ? log->end : 0);
}

static void each_partition(Exchange *x, void (*serve)(Exchange *, Log *)) {
  char name[256];
  for (int topics_left = echo(x, 4); topics_left > 0; topics_left--) {
    get_text(x, name);
    put_text(x, name);
    Topic *t = find(name);
    for (int left = echo(x, 4); left > 0; left--) {
      int p = echo(x, 4);
      Log *log = t && p >= 0 && p < t->partitions ? &t->logs[p] : NULL;
      put(x, 2, log ? 0 : UNKNOWN_TOPIC);
      serve(x, log);
    }
  }
}

static void respond(Exchange *x) {
  char ignored[256];
  int key = get(x, 2), version = get(x, 2);
  echo(x, 4);
  get_text(x, ignored);
  if (key == FETCH) usleep(20000); // it never waits for records
  pthread_mutex_lock(&lock);
  switch (key) {
  case API_VERSIONS: api_versions(x, version); break;
  case METADATA: metadata(x); break;
  case CREATE_TOPICS: create_topics(x); break;
  case PRODUCE:
    get_text(x, ignored);
    x->in += 2 + 4;
    each_partition(x, append);
    put(x, 4, 0);
    break;
  case FETCH:
    x->in += 4 * 4 + 1;
    put(x, 4, 0);
    each_partition(x, read_batches);
    break;
  case LIST_OFFSETS:
    x->in += 4;
    each_partition(x, list_offset);
    break;
  }
  pthread_mutex_unlock(&lock);
}

static void *serve(void *connection) {
  int fd = (intptr_t)connection;
  uint8_t *request = malloc(MOST_BYTES), *response = malloc(MOST_BYTES);
  while (recv(fd, request, 4, MSG_WAITALL) == 4) {
    int64_t size = get(&(Exchange){.in = request}, 4);
    if (size > MOST_BYTES || recv(fd, request, size, MSG_WAITALL) != size) break;
    Exchange x = {request, response + 4};
    respond(&x);
    put(&(Exchange){.out = response}, 4, x.out - response - 4);
    if (send(fd, response, x.out - response, MSG_NOSIGNAL) < 0) break;
  }
  free(request);
  free(response);
  close(fd);
  return NULL;
}

// Only an exit writes the counters.
static void stop(int signal) { exit(0); }

int main(int argc, char **argv) {
  if (argc != 3 || sscanf(argv[2], "%255[^:]:%d", advertised_host, &advertised_port) != 2) {
    fprintf(stderr, "usage: tiny_broker 127.0.0.1:PORT ADVERTISED_HOST:PORT\n");
    return 2;
  }
  struct sockaddr_in address = {AF_INET, htons(atoi(strrchr(argv[1], ':') + 1)), {htonl(INADDR_LOOPBACK)}};
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 64)) return 1;
  signal(SIGTERM, stop);
  fprintf(stderr, "started\n");
  for (intptr_t fd; (fd = accept(listener, NULL, NULL)) >= 0;) {
    pthread_t thread;
    pthread_create(&thread, NULL, serve, (void *)fd);
    pthread_detach(thread);
  }
}
