/** The rows of the generated tables in docs/reference/disclosures.md: the disclosure statements of the shipped jobs. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { StatedItem } from "../src/audit/statedDisclosure.ts";
import { fullText } from "../src/audit/statedDisclosure.ts";
import { stateDisclosure } from "../src/catalog/disclosureText.ts";
import { checkAnyJob, parseAnyJob, resolveSpecification } from "../src/catalog/specification.ts";
import { asProposed } from "../src/catalog/techniques.ts";
import { catalog } from "../src/data/catalog.ts";
import type { Specification } from "../src/jobs/specification.ts";

const JOBS = join(import.meta.dirname, "../configs/jobs");

/** Every job in configs/jobs, resolved. A job on a dataset outside the catalog gets a stand-in schema. */
export function shippedJobs(): Specification[] {
	const standIn = { ...catalog.get("breast-cancer")!.description, key: "patient" };
	return readdirSync(JOBS)
		.sort()
		.map((file) => parseAnyJob(readFileSync(join(JOBS, file), "utf8"), file))
		.map((job) => resolveSpecification(job, catalog.get(job.data.set)?.description ?? standIn));
}

/** The shipped jobs, and the variants without noise of those that ship with noise only. */
function examples() {
	const shipped = shippedJobs().map((spec) => asProposed(spec));
	const withoutNoise = shipped
		.filter(({ name }) => ["breast-cancer-vertical", "spambase-boosted-trees"].includes(name))
		.map((job) => checkAnyJob({ ...job, privacy: { mechanism: "none" } }));
	const stated = (job: Specification, note: string) => ({
		title: `\`${job.name}\`${note}`,
		technique: job.technique,
		...stateDisclosure(job, { nameOf: () => "a named organization" }),
	});
	return [
		...shipped.map((job) => stated(job, "")),
		...withoutNoise.map((job) => stated(job, " with `mechanism: none`")),
	];
}

/**
 * Returns the table rows: jobs, exact items, differentially private items and status. Jobs with identical
 * entries share a row.
 */
export function jobRows(): string[][] {
	const ids = (items: readonly StatedItem[], kind: StatedItem["protection"]) =>
		items.flatMap(({ id, protection }) => (protection === kind ? [`\`${id}\``] : [])).join(", ") || "nothing";
	const rows = examples().map(({ title, technique, items, status }) => ({
		title,
		cells: [`\`${technique}\``, ids(items, "exact"), ids(items, "differential_privacy"), status],
	}));
	return [...Map.groupBy(rows, ({ cells }) => cells.join())]
		.sort(([a], [b]) => (a < b ? -1 : 1))
		.map(([, alike]) => [alike.map(({ title }) => title).join(", "), ...alike[0]!.cells]);
}

/**
 * Returns the table rows: technique, item, wording, audience and assumptions, taken from the first job that
 * has the item.
 */
export function itemRows(): string[][] {
	const rows = new Map<string, string[]>();
	for (const { technique, items } of examples()) {
		for (const { id, to, assumes, protection, ...item } of items) {
			const key = `${technique} ${id}`;
			if (protection !== "public_size" && !rows.has(key))
				rows.set(key, [`\`${technique}\``, `\`${id}\``, fullText(item), to, assumes.join("; ")]);
		}
	}
	return [...rows].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row);
}
