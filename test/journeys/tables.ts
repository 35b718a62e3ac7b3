/** The public tables, divided as references.py divides them. None has a quoted cell. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";

const HELD_OUT_EVERY = 10;

/** Returns the CSV text of a table in tables/. */
export function readTable(name: string): string {
	return gunzipSync(readFileSync(new URL(`./tables/${name}.csv.gz`, import.meta.url))).toString();
}

/** Sets aside records that no node trains on. */
export function holdOut(csv: string): { training: string; heldOut: string } {
	return {
		training: selectRows(csv, (row) => row % HELD_OUT_EVERY !== 0),
		heldOut: selectRows(csv, (row) => row % HELD_OUT_EVERY === 0),
	};
}

/** Returns the header and the records whose zero-based number passes `isKept`. */
export function selectRows(csv: string, isKept: (row: number) => boolean): string {
	const [header, ...records] = csv.trimEnd().split("\n");
	return `${[header, ...records.filter((_, row) => isKept(row))].join("\n")}\n`;
}

export function columnOf(csv: string, name: string): string[] {
	const [header, ...records] = csv.trimEnd().split("\n");
	const place = header!.split(",").indexOf(name);
	if (place < 0) throw new Error(`The table has no column ${name}.`);
	return records.map((record) => record.split(",")[place]!);
}
