import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import type { Fleet } from "./fleet.ts";

export const ORGANIZATIONS = ["North", "South", "East", "West"];

export const STUDY = {
	name: "study",
	technique: "study",
	data: { set: "simulated-trial" },
	privacy: { mechanism: "none" },
	analyses: [{ kind: "table_one", by: "arm", columns: ["outcome"] }],
};

/** The rules of a charter that allows {@link STUDY}. */
export const EXACT_RESULTS = {
	privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
};

/** Gives each node an interleaved slice of a bundled dataset. */
export async function addSlices({ nodes }: Fleet, name: string): Promise<void> {
	const file = await readFile(join(import.meta.dirname, `../../data/${name}.csv.gz`));
	const [header, ...lines] = String(gunzipSync(file)).trim().split("\n");
	await Promise.all(
		nodes.map(async (node, index) => {
			const path = join(node.directory, `${name}.csv`);
			await writeFile(path, [header, ...lines.filter((_, row) => row % nodes.length === index)].join("\n"));
			await addDataset(node.client, { name, path, description: name });
		}),
	);
}
