/** The four public tables: their schemas, and which organization holds each row. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { JsonObject } from "#node/api/common.ts";

export const HOSPITALS = 3;

type Row = Readonly<Record<string, string>>;

export interface SplitTable {
	readonly name: string;
	readonly schema: JsonObject;
	/** The text of each hospital's CSV file. */
	readonly files: readonly string[];
}

interface Layout {
	readonly columns: JsonObject;
	readonly units?: { readonly person?: string; readonly clusters: string[] };
	/** Returns the hospital that holds a row, from 0. */
	readonly findHospital: (row: Row) => number;
}

const YES_NO = { kind: "yes-no" };
const number = (low: number, high: number) => ({ kind: "number", bounds: [low, high] });
const category = (...values: string[]) => ({ kind: "category", values });

const LAYOUTS: Readonly<Record<string, (rows: readonly Row[]) => Layout>> = {
	pneumon: () => ({
		columns: {
			...{ hospital: YES_NO, urban: YES_NO, poverty: YES_NO, bweight: YES_NO },
			...{ chldage: number(0, 12), mthage: number(10, 60), education: number(0, 25), nsibs: number(0, 20) },
			...{ wmonth: number(0, 60), sfmonth: number(0, 60), alcohol: number(0, 4), smoke: number(0, 2) },
			...{ region: category("1", "2", "3", "4"), race: category("1", "2", "3") },
		},
		findHospital: ({ region }) => (Number(region) - 1) % HOSPITALS,
	}),
	countymurders: () => ({
		columns: {
			...{ year: number(1980, 1996), popul: number(1, 2e7), lpopul: number(0, 17), density: number(0, 1e5) },
			...{ murders: number(0, 5000), murdrate: number(0, 100), execs: number(0, 50) },
			...{ percblack: number(0, 100), percmale: number(0, 100) },
			...{ perc1019: number(0, 100), perc2029: number(0, 100) },
			rpcpersinc: { ...number(0, 1e5), missing: "middle" },
		},
		units: { clusters: ["countyid", "statefips"] },
		findHospital: ({ statefips }) => Number(statefips) % HOSPITALS,
	}),
	WVS: () => ({
		columns: {
			poverty: category("Too Little", "About Right", "Too Much"),
			country: category("Australia", "Norway", "Sweden", "USA"),
			...{ religion: category("no", "yes"), degree: category("no", "yes") },
			...{ gender: category("female", "male"), age: number(18, 110) },
		},
		findHospital: ({ country }) => ({ Australia: 0, USA: 2 })[country!] ?? 1,
	}),
	egsingle: (rows) => {
		// The schools' numbers are public, so that a result can name their effects.
		const schools = [...new Set(rows.map(({ schoolid }) => schoolid!))].sort();
		return {
			columns: {
				...{ year: number(-2.5, 2.5), grade: number(0, 6), math: number(-10, 10), size: number(0, 5000) },
				...{ lowinc: number(0, 100), mobility: number(0, 100) },
				...{ retained: YES_NO, black: YES_NO, hispanic: YES_NO },
				...{ female: category("Female", "Male"), schoolid: category(...schools) },
			},
			units: { person: "childid", clusters: ["schoolid"] },
			findHospital: ({ schoolid }) => (schools.indexOf(schoolid!) + 1) % HOSPITALS,
		};
	},
};

/** Reads the four CSV files of a folder. None of their cells is quoted. */
export function splitTables(folder: string): Promise<SplitTable[]> {
	return Promise.all(
		Object.entries(LAYOUTS).map(async ([name, createLayout]) => {
			const [header, ...lines] = (await readFile(join(folder, `${name}.csv`), "utf8")).trim().split(/\r?\n/);
			const names = header!.split(",");
			const rows = lines.map((line) =>
				Object.fromEntries(line.split(",").map((cell, at) => [names[at], cell])),
			);
			const { columns, units, findHospital } = createLayout(rows);

			const used = [...Object.keys(columns), units?.person, ...(units?.clusters ?? [])];
			const ignore = names.filter((column) => !used.includes(column));
			const files = Array.from({ length: HOSPITALS }, (_, hospital) =>
				[header, ...lines.filter((_, at) => findHospital(rows[at]!) === hospital), ""].join("\n"),
			);
			const schema = {
				name: name.toLowerCase(),
				...units,
				...(ignore.length > 0 && { ignore }),
				features: { scale: "symmetric", columns },
			};
			return { name: schema.name, schema, files };
		}),
	);
}
