/** Generated patients, and their schema. */
import { basename } from "node:path";
import { crc32 } from "node:zlib";
import { expect } from "vitest";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { Shell } from "./shell.ts";

const WARDS = ["cardiology", "icu", "surgery"];

export const SCHEMA = `name: patients
label: { kind: class, column: died, classes: ["0", "1"] }
features:
  scale: symmetric
  columns:
    age: { kind: number, bounds: [18, 100] }
    sex: { kind: category, values: [F, M] }
    ward: { kind: category, values: [${WARDS.join(", ")}] }
    bmi: { kind: number, bounds: [10, 60] }
    days: { kind: number, bounds: [0, 365] }
`;

const tablesByFile = new Map<string, number>();

/** Test files share this module, so each file counts its own tables. Its seeds then do not depend on the other files. */
function chooseNextSeed(): number {
	const file = basename(expect.getState().testPath!);
	const count = (tablesByFile.get(file) ?? 0) + 1;
	tablesByFile.set(file, count);
	return crc32(`${file} ${count}`);
}

/** Returns a CSV table with other patients than every earlier one, so that it gets a privacy budget of its own. */
export function generatePatients(count = 600): string {
	const random = seededRandomForTests(chooseNextSeed());
	const draw = (min: number, max: number) => min + Math.floor((max - min + 1) * random());
	const rows = Array.from({ length: count }, () => {
		const age = draw(30, 89);
		const died = Number(random() < 1 / (1 + Math.exp((60 - age) / 10)));
		return [age, "FM"[draw(0, 1)], WARDS[draw(0, 2)], draw(180, 400) / 10, draw(1, 365), died];
	});
	return `age,sex,ward,bmi,days,died\n${rows.join("\n")}\n`;
}

let shells = 0;

/**
 * Opens a shell for the first of these data directories, with new patients in `patients.csv` and their schema in
 * `schema.yaml`. `$NAME` is a name that no other test uses. `$SECOND` and `$THIRD` are the other directories.
 */
export function openWithPatients(nodes: readonly { directory: string }[]): Shell {
	const [ALTHING_DATA_DIR = "", SECOND = "", THIRD = ""] = nodes.map(({ directory }) => directory);
	const shell = new Shell({ ALTHING_DATA_DIR, SECOND, THIRD, NAME: `case-${++shells}` });
	shell.write("patients.csv", generatePatients());
	shell.write("schema.yaml", SCHEMA);
	return shell;
}
