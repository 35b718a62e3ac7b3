"""Deals the table nafld1 to three sites, each with its own program, names and codes.

Usage: sites.py FOLDER. Needs pandas and pyreadstat.
"""

import sys
from pathlib import Path

import pandas
import pyreadstat

TABLE = Path(__file__).parents[2] / "journeys/tables/nafld1.csv.gz"
DICTIONARY = """\
"Variable / Field Name","Form Name","Section Header","Field Type","Field Label","Choices","Field Note","Validation",\
"Min","Max",Identifier?
id,baseline,,text,Record ID,,,,,,
age,baseline,,text,Age at entry,,years,integer,18,100,
sex,baseline,,radio,Sex,"1, female | 2, male",,,,,
bmi,baseline,,calc,Body mass index (kg/m2),[weight]/[height]^2,,,,,
futime,outcome,,text,Follow-up in days,,,integer,0,7500,
status,outcome,,yesno,Died,,,,,,
"""


def write_sites(folder: Path) -> None:
    table = pandas.read_csv(TABLE)[["id", "age", "male", "bmi", "futime", "status"]].rename(columns={"male": "sex"})
    redcap, stata, spss = (table[table.index % 3 == site] for site in range(3))

    (folder / "dictionary.csv").write_text(DICTIONARY)
    redcap.assign(sex=redcap["sex"] + 1, outcome_complete=2).to_csv(folder / "export.csv", index=False)

    pyreadstat.write_dta(
        stata.assign(bmi=stata["bmi"].astype(object).fillna("a")),
        folder / "patients.dta",
        variable_value_labels={"sex": {0: "female", 1: "male"}, "status": {0: "alive", 1: "dead"}},
        missing_user_values={"bmi": ["a"]},
    )

    pyreadstat.write_sav(
        spss.assign(sex=2 - spss["sex"], bmi=spss["bmi"].fillna(-99), status=2 - spss["status"]).rename(
            columns=str.upper
        ),
        folder / "patients.sav",
        column_labels={"AGE": "Age (years)", "SEX": "Sex as registered"},
        variable_value_labels={"SEX": {1: "Male", 2: "Female"}, "STATUS": {1: "Yes", 2: "No"}, "AGE": {18: "youngest"}},
        missing_ranges={"BMI": [-99]},
    )


write_sites(Path(sys.argv[1]))
