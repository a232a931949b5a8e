"""What is special about files that rest on the original course or on an earlier release."""

from emulators.course.earlier_templates import EarlierTemplates

EARLIER = EarlierTemplates(
    given={
        "Centralised": "61e5e590",
        "Coordinator": "0e1f61da",
        "Requester": "97148d2b",
        "TokenRing": "103d167a",
        "RicartAgrawala": "6a3356d7 90574cad",
        "SuzukiKasami": "4a62c972",
        "Maekawa": "13c7d8f6",
        "ChangRoberts": "5dd8e0c6",
        "Bully": "4b31d8d3 cd844b62 d0cfc5e8",
    },
    mistaken={
        "RicartAgrawala.handle_request": "56a89bf2 86f28ccf",
        "SuzukiKasami.handle_request": "482bfba9",
        "Maekawa.__init__": "0a7426f0",
        "Bully.run": "92a20441 c9953947",
    },
)
