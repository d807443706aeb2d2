"""The scenarios over WebSocket: which of the others are repeated, and those that only a browser has."""

from scenarios import TLS

CORE = [
    "publish_and_subscribe",
    "headers",
    "binary_and_empty_payloads",
    "many_messages_in_order",
    "requests_and_replies",
    "no_responders",
    "nkeys",
    "reconnecting_after_a_restart",
]
JETSTREAM = ["publishing_into_a_stream", "pulling_messages", "reading_in_order", "watching_keys"]
# A browser would compress it, and nats-server inflates no message beyond max_payload.
LARGE = ["large_payloads"]

USERS = "authorization { users: [{user: ann, password: a}] }"

# name: (configuration, outcome)
BROWSER = {
    "compression_in_both_directions": ("", {"agreed": True, "back": True}),
    "a_secure_connection": ("", "yes"),
    "a_login_from_cookies": (USERS, {"without": "refused", "with": "ann"}),
    "a_foreign_page": ("", "refused"),
    "watching_a_key_over_a_restart": ('jetstream { store_dir: "$STORE" }', ["before", "after"]),
}

# What the websocket block has instead of PLAIN.
PLAIN = "no_tls: true"
BLOCKS = {
    "a_secure_connection": TLS + "}",
    "a_login_from_cookies": PLAIN + ", user_cookie: user, pass_cookie: password",
    "a_foreign_page": PLAIN + ", same_origin: true",
}

# name: (the client, its scenarios)
CLIENTS = {
    "nats-py-ws": ("nats-py", CORE + JETSTREAM + LARGE),
    "async-nats-ws": ("async-nats", CORE + LARGE),
    "chromium": ("chromium", CORE + JETSTREAM + list(BROWSER)),
}


def block(scenario, port):
    """The websocket block of a scenario's server."""
    common = f'listen: "127.0.0.1:{port}", compression: true, handshake_timeout: "20s", authorization {{ timeout: 20 }}'
    return f"websocket {{ {common}, {BLOCKS.get(scenario, PLAIN)} }}\n"
