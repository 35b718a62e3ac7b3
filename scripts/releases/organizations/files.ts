/** Gives the organizations their generated records. Each row and each column adds to the size of the archive. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Fleet } from "#test/daemon/fleet.ts";
import { buildClinicSchema, simulateClinic } from "#testnet/simulate/clinicTable.ts";

const COLUMNS = ["age", "crp", "sex", "days", "died", "ill"];
/** The number of rows in the files that every organization has. */
const FILE_ROWS = { "visits.csv": 100, "patients.csv": 100, "spring.csv": 60 };
/** The first organization also trains alone on these. */
const OWN_FILE_ROWS = { "own.csv": 120, "march.csv": 30 };

function generateFile(rows: number, seed: number): string {
	const lines = simulateClinic(rows, seed)
		.trimEnd()
		.split("\n")
		.map((line) => line.split(","));
	const indices = COLUMNS.map((name) => lines[0]!.indexOf(name));
	return lines.map((cells) => `${indices.map((index) => cells[index])}\n`).join("");
}

/** Writes each organization's files into its data directory, and registers the dataset `visits`. */
export async function addFiles({ nodes }: Fleet): Promise<void> {
	const schema = buildClinicSchema("visits");
	const columns = Object.entries(schema.features.columns).filter(([name]) => COLUMNS.includes(name));
	const description = { ...schema, features: { ...schema.features, columns: Object.fromEntries(columns) } };

	let seed = 0;
	for (const node of nodes) {
		for (const [file, rows] of Object.entries({ ...FILE_ROWS, ...(node === nodes[0] && OWN_FILE_ROWS) }))
			await writeFile(join(node.directory, file), generateFile(rows, ++seed));
		await node.call("data.add", { name: "visits", path: join(node.directory, "visits.csv"), description });
	}
}
