/** Organizations with public breast cancer tables (test/vectors/study), whose charter allows exact results. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { JsonObject } from "#node/api/common.ts";
import { addDataset } from "#node/cli/data/addDataset.ts";
import { Fleet, type FleetNode } from "../fleet.ts";
import { ORGANIZATIONS } from "./federation.ts";

const NAMES = [...ORGANIZATIONS, "School of Public Health"];

const number = (least: number, largest: number) => ({ kind: "number", bounds: [least, largest] });
const category = (...values: string[]) => ({ kind: "category", values });

/** In the order of the file, and partly under names that a formula must quote. */
const GBSG2 = {
	"hormone therapy": category("no", "yes"),
	age: number(18, 100),
	menopause: category("Pre", "Post"),
	'size "mm"': number(0, 200),
	grade: category("I", "II", "III"),
	"`positive` nodes": number(0, 60),
	孕激素受体: number(0, 3000),
	estrogen: number(0, 1500),
	days: number(0, 3650),
	recurred: { kind: "yes-no" },
};

export const ROTTERDAM = {
	year: { ...number(1975, 1995), description: "Year of surgery" },
	age: { ...number(18, 100), description: "Age at surgery", unit: "years" },
	meno: { kind: "yes-no", description: "After menopause" },
	size: { ...category("<=20", "20-50", ">50"), description: "Tumor size in mm" },
	grade: number(1, 3),
	nodes: { ...number(0, 50), description: "Positive lymph nodes" },
	pgr: { ...number(0, 6000), description: "Progesterone receptors", unit: "fmol/l" },
	er: { ...number(0, 4000), description: "Estrogen receptors", unit: "fmol/l" },
	hormon: { kind: "yes-no", description: "Had hormone therapy" },
	chemo: { kind: "yes-no", description: "Had chemotherapy" },
	rtime: { ...number(0, 8000), description: "Time to relapse or last follow-up", unit: "days" },
	recur: { kind: "yes-no", description: "Relapsed" },
	dtime: { ...number(0, 8000), description: "Time to death or last follow-up", unit: "days" },
	death: { kind: "yes-no", description: "Died" },
};

/** Node 2 asks a person about every job. Node 3 has no data. */
export async function foundClinics(): Promise<Fleet> {
	const fleet = await Fleet.start(NAMES.length, (index) => ({
		organization: NAMES[index]!,
		budgets: { epsilon: 24, delta: 1e-5 },
		policy: { autoApproveJobs: index !== 2 },
	}));
	try {
		await fleet.found({ privacyFloor: { allowExactResults: true } });
		const holders = fleet.nodes.slice(0, ORGANIZATIONS.length);
		await shareTable(holders, "gbsg2", GBSG2);
		await shareTable(holders, "rotterdam", ROTTERDAM, ["pid"]);
		return fleet;
	} catch (error) {
		await fleet.end();
		throw error;
	}
}

/** Deals the rows in turn, as survival.R does, and publishes the schema. */
async function shareTable(nodes: readonly FleetNode[], name: string, columns: JsonObject, ignore?: string[]) {
	const packed = await readFile(new URL(`../../vectors/study/${name}.csv.gz`, import.meta.url));
	const rows = gunzipSync(packed).toString().trim().split(/\r?\n/).slice(1);
	const header = [...(ignore ?? []), ...Object.keys(columns)].map((one) => `"${one.replaceAll('"', '""')}"`);
	const description = { name, ...(ignore && { ignore }), features: { scale: "symmetric", columns } };

	for (const [index, node] of nodes.entries()) {
		const path = join(node.directory, `${name}.csv`);
		await writeFile(
			path,
			[header.join(), ...rows.filter((_, row) => row % nodes.length === index)].join("\n"),
		);
		await addDataset(node.client, { name, path, description });
		await node.call("data.publish", { name, accept: true });
	}
}
