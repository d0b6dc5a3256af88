import os
import ssl
from pathlib import Path

ADDRESSES = os.environ['ADDRESSES'].split()
PASSWORD = Path(os.environ['PASSWORD_FILE']).read_text().strip()
CA = os.environ['CA_FILE']


def tls():
    return ssl.create_default_context(cafile=CA)


def note(name, text):
    with open(Path(os.environ['NOTES'], name), 'a') as file:
        file.write(text + '\n')
