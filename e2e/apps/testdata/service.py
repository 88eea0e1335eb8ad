"""Takes tokens over HTTP and only produces. With "flush" it responds once they are written."""
import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": os.environ["SOAK_BOOTSTRAP"]})


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        errors = []
        producer.produce("events", self.path, on_delivery=lambda error, _: errors.append(error))
        if sys.argv[2:] == ["flush"]:
            producer.flush()
        self.send_response(500 if any(errors) else 200)
        self.end_headers()


HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
