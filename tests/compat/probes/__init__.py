"""Each probe puts one kind of question to the product. `freeze` records the answers, and `run` compares them."""
