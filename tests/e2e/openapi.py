"""Holds answers of the administration port against src/api/admin/openapi.yaml: every field of an answer is described there, every required
one is in the answer, and every route is served."""
import json
import re
import urllib.error
import urllib.request

import harness
import yaml

PATH = harness.ROOT / "src" / "api" / "admin" / "openapi.yaml"
TYPES = {"object": dict, "array": list, "string": str, "boolean": bool, "integer": int, "number": (int, float), "null": type(None)}
# What stands for the names in a path: things that do not exist, so that nothing is changed.
NAMES = {"account": "nothing", "bucket": "nothing", "id": "0" * 20, "name": "nothing", "node": "nothing", "serial": "nothing"}


def load():
    return yaml.load(PATH.read_text(), yaml.CSafeLoader)


def resolve(document, schema):
    while "$ref" in schema:
        found = document
        for word in schema["$ref"].removeprefix("#/").split("/"):
            found = found[word]
        schema = found
    return schema


def differences(document, schema, value, where="answer"):
    """What of the value is not as the schema says. Fields that it does not name are differences as well."""
    schema = resolve(document, schema)
    kinds = schema.get("type", [])
    kinds = [kinds] if isinstance(kinds, str) else kinds
    is_right = any(isinstance(value, TYPES[kind]) and (kind == "boolean" or not isinstance(value, bool)) for kind in kinds)
    if kinds and not is_right:
        return [f"{where} is {value!r}, not {' or '.join(kinds)}"]
    if "enum" in schema and value not in schema["enum"]:
        return [f"{where} is {value!r}, none of {schema['enum']}"]
    if isinstance(value, str) and not re.search(schema.get("pattern", ""), value):
        return [f"{where} is {value!r}, not like {schema['pattern']}"]
    if isinstance(value, list):
        return [each for i, item in enumerate(value) for each in differences(document, schema.get("items", {}), item, f"{where}[{i}]")]
    if not isinstance(value, dict):
        return []
    found = [f"{where}.{name} is missing" for name in schema.get("required", []) if name not in value]
    for name, field in value.items():
        described = schema.get("properties", {}).get(name, schema.get("additionalProperties"))
        if isinstance(described, dict):
            found += differences(document, described, field, f"{where}.{name}")
        else:
            found.append(f"{where}.{name} is not described")
    return found


class Client:
    def __init__(self, port, context):
        self.base, self.context = f"https://127.0.0.1:{port}", context

    def ask(self, method, path, body=None):
        """(status, text)"""
        request = urllib.request.Request(self.base + path, method=method, data=None if body is None else json.dumps(body).encode())
        try:
            with urllib.request.urlopen(request, context=self.context, timeout=30) as answer:
                return answer.status, answer.read().decode(errors="replace")
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()


def check_answers(client, document, names):
    """Every GET of JSON; `names` has real ones for the parameters of its path."""
    found = []
    for path, operations in document["paths"].items():
        if "get" not in operations:
            continue
        content = operations["get"]["responses"]["200"].get("content", {}).get("application/json")
        if content is None:
            continue
        status, text = client.ask("GET", re.sub(r"\{(\w+)\}", lambda match: names[match.group(1)], path))
        if status != 200:
            found.append(f"GET {path}: {status} {text}")
        else:
            found += [f"GET {path}: {each}" for each in differences(document, content["schema"], json.loads(text))]
    return found


def check_routes(client, document):
    """Every other method, with names of nothing and an empty object: refused for what it lacks, and never as a route that is not there."""
    found = []
    for path, operations in document["paths"].items():
        for method in set(operations) & {"post", "put", "delete"}:
            verbs = next((each["schema"]["enum"] for each in operations[method].get("parameters", []) if each.get("name") == "verb"), [""])
            for verb in verbs:
                where = re.sub(r"\{(\w+)\}", lambda match: NAMES[match.group(1)], path.replace("{verb}", verb))
                status, text = client.ask(method.upper(), where, {})
                if status == 405 or "no such admin API path" in text or "no such resource" in text:
                    found.append(f"{method.upper()} {where}: {status} {text}")
    return found
