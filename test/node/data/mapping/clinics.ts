/** The same four visits as three organizations write them, and their codes under the shared schema. */
import { datasetSchemaShape } from "#src/data/schema.ts";

export const WRITTEN = {
	name: "visits",
	person: "patient",
	key: "visit",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: {
		scale: "unit",
		columns: {
			height: { kind: "number", bounds: [50, 250], missing: 170 },
			fever: { kind: "number", bounds: [30, 45] },
			sex: { kind: "category", values: ["F", "M"] },
			smoker: { kind: "yes-no" },
			seen: { kind: "date", bounds: ["2020-01-01", "2030-01-01"] },
		},
	},
};
export const SCHEMA = datasetSchemaShape.parse(WRITTEN);

const day = (date: string) => Date.parse(date) / 86_400_000;
export const FEATURES = [
	...[115, 37, 0, 1, day("2024-04-03")],
	...[Number.NaN, 38.5, 1, 0, day("2024-05-06")],
	...[181, 36.6, 0, 0, day("2025-01-02")],
	...[163.5, 40, -1, 1, day("2025-02-01")],
];
export const LABELS = [0, 1, 0, 1];

const table = (...lines: string[]) => lines.map((line) => line.split(" "));

export const CLINICS = {
	shared: {
		mapping: undefined,
		rows: table(
			"patient visit height fever sex smoker seen ill",
			"7 a 115 37 F yes 2024-04-03 no",
			"7 b  38.5 M no 2024-05-06 yes",
			"8 c 181 36.6 F no 2025-01-02 no",
			"9 d 163.5 40 X yes 2025-02-01 yes",
		),
	},
	german: {
		mapping: `
patient: PatNr
visit: Fall
height: { column: Größe, factor: 100, missingValues: [-9], decimal: comma }
fever: { column: Kelvin, offset: -273.15 }
sex: { column: Geschlecht, values: { w: F, weiblich: F, m: M } }
smoker: { column: Raucher, values: { ja: yes, nein: no } }
seen: { column: Datum, dateFormat: DD.MM.YYYY }
ill: { column: Befund, values: { 01: "no", 02: "yes" } }
ignore: [Notiz]`,
		rows: table(
			"Notiz Befund Datum Raucher Geschlecht Kelvin Größe Fall PatNr",
			"x 01 03.04.2024 ja w 310,15 1,15 a 7",
			"y 02 06.05.2024 Nein m 311,65 -9 b 7",
			"x 01 02.01.2025 nein Weiblich 309,75 1,81 c 8",
			"z 02 01.02.2025 JA d 313,15 1,635 d 9",
		),
	},
	swapped: {
		mapping: `
patient: visit
visit: patient
height: { column: fever, factor: 0.1, missingValues: 0 }
fever: { column: height, factor: 0.1 }
sex: { values: { F: M, M: F } }
smoker: { values: { 1: no, 2: yes } }
ill: { values: { 1: yes, 2: no } }`,
		rows: table(
			"visit patient fever height sex smoker seen ill",
			"7 a 1150 370 M 2 2024-04-03 2",
			"7 b 0 385 F 1 2024-05-06 1",
			"8 c 1810 366 m 1 2025-01-02 2",
			"9 d 1635 400 X 2 2025-02-01 1",
		),
	},
};

export const csvOf = (rows: readonly (readonly string[])[]) => rows.map((row) => row.join(";")).join("\n");
