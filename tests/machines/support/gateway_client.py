"""Sends one request to etcd as Patroni does: http.client adds no Accept header.

usage: gateway_client.py URL CA CERT KEY BODY TOKEN, of which all but the URL can be empty
"""
import http.client
import ssl
import sys
from urllib.parse import urlsplit

url, ca, cert, key, body, token = sys.argv[1:]
parts = urlsplit(url)
if parts.scheme == "https":
    context = ssl.create_default_context(cafile=ca)
    if cert:
        context.load_cert_chain(cert, key)
    connection = http.client.HTTPSConnection(parts.netloc, context=context, timeout=20)
else:
    connection = http.client.HTTPConnection(parts.netloc, timeout=20)
headers = {"Authorization": token} if token else {}
connection.request("POST" if body else "GET", parts.path, body or None, headers)
response = connection.getresponse()
print(response.read().decode())
sys.exit(response.status != 200)
