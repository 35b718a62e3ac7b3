/** Three centres with a quarter of the Rotterdam table (test/vectors/study) each. The last quarter is a new file. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { addDataset } from "#node/cli/data/addDataset.ts";
import { Fleet } from "../fleet.ts";
import { ROTTERDAM } from "./clinics.ts";
import { ORGANIZATIONS } from "./federation.ts";

const COLUMNS = ["pid", ...Object.keys(ROTTERDAM)];
const SCHEMA = { name: "rotterdam", ignore: ["pid"], features: { scale: "symmetric", columns: ROTTERDAM } };
const STUDY = {
	name: "relapse",
	technique: "study",
	waitFor: "all",
	data: { set: "rotterdam" },
	privacy: { mechanism: "none" },
	analyses: [
		{ kind: "glm", formula: "death ~ age + size + nodes" },
		{ kind: "cox", formula: "Surv(dtime, death) ~ age + size + nodes" },
		{ kind: "glm", formula: "nodes ~ age + size" },
	],
};

export interface Centres {
	readonly fleet: Fleet;
	/** A training without noise that predicts `death`. */
	readonly training: string;
	/** The model IDs of a study's fits. */
	readonly fits: Readonly<Record<"logistic" | "cox" | "linear", string>>;
	/** The rows that no centre has, with a further column `old_score`. Node 0 allows its folder. */
	readonly newFile: string;
	/** The registered files. That of node 1 calls the age `age_years`, and is read through a mapping. */
	readonly ownFiles: readonly string[];
}

/** @param folder an empty directory, which the caller removes */
export async function foundCentres(folder: string): Promise<Centres> {
	const fleet = await Fleet.start(ORGANIZATIONS.length, (index) => ({
		organization: ORGANIZATIONS[index]!,
		budgets: { epsilon: 24, delta: 1e-5 },
		data: { folders: [folder] },
	}));
	try {
		await fleet.found({ privacyFloor: { allowExactResults: true } });
		const files = await dealRows(fleet, folder);
		return { fleet, ...files, ...(await fitModels(fleet)) };
	} catch (error) {
		await fleet.end();
		throw error;
	}
}

async function dealRows({ nodes }: Fleet, folder: string): Promise<Pick<Centres, "newFile" | "ownFiles">> {
	const packed = await readFile(new URL("../../vectors/study/rotterdam.csv.gz", import.meta.url));
	const rows = gunzipSync(packed).toString().trim().split(/\r?\n/).slice(1);
	const selectQuarter = (quarter: number) => rows.filter((_, row) => row % 4 === quarter);

	const ownFiles = nodes.map(({ directory }) => join(directory, "rotterdam.csv"));
	for (const [index, node] of nodes.entries()) {
		const mapping = index === 1 ? { age: "age_years" } : undefined;
		const header = COLUMNS.map((name) => (name === "age" && mapping?.age) || name);
		const path = ownFiles[index]!;
		await writeFile(path, [header.join(), ...selectQuarter(index)].join("\n"));
		await addDataset(node.client, { name: "rotterdam", path, description: SCHEMA, mapping });
	}

	const scoreByAge = (row: string) => (1 / (1 + Math.exp((65 - Number(row.split(",")[2])) / 40))).toFixed(4);
	const scored = selectQuarter(3).map((row) => `${row},${scoreByAge(row)}`);
	const newFile = join(folder, "spring.csv");
	await writeFile(newFile, [[...COLUMNS, "old_score"].join(), ...scored].join("\n"));
	return { newFile, ownFiles };
}

async function fitModels(fleet: Fleet): Promise<Pick<Centres, "training" | "fits">> {
	const features = ["age", "meno", "size", "grade", "nodes", "pgr", "er", "hormon", "chemo"];
	const terms = { label: "death", features, exact: true, federation: true, waitFor: "all", name: "deaths" };
	const training = (await fleet.node(0).call("train.start", { data: "rotterdam", ...terms })).started!.job;
	const { id: study } = await fleet.node(0).call("job.submit", { spec: STUDY });
	for (const node of fleet.nodes) for (const job of [study, training]) await node.untilCompleted(job);

	const { models } = await fleet.node(0).call("model.list", {});
	const findFit = (number: number) => models.find(({ analysis }) => analysis?.number === number)!.id;
	return { training, fits: { logistic: findFit(1), cox: findFit(2), linear: findFit(3) } };
}
