"""The checks of docs/audit/evidence-format.md. They share no code with the service. verify_evidence.py runs them."""
