arm: { column: horTh, values: { "no": control, "yes": tamoxifen } }
menopause: { column: menostat, values: { Pre: pre, Post: post } }
grade: tgrade
days: time
recurred: { column: cens, values: { 0: "no", 1: "yes" } }
ignore: [tsize, pnodes, progrec, estrec]
