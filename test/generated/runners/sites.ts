/** Generated tables as registered datasets, read on this thread with the node's own readers. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withPublicSizes } from "#node/data/publicSize.ts";
import { reading, readingWithSplit, withCohortSizes } from "#node/data/streaming/cohortSet.ts";
import type { RegisteredStream } from "#node/data/streaming/streamTasks.ts";
import { collectParts, collectRecords, collectWithSides } from "#src/data/collect.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { LocalRecords } from "#src/jobs/localJob.ts";
import type { OwnRecords } from "#src/jobs/ownRecords.ts";
import { HELD_OUT_FRACTION } from "#src/techniques/training/local/localData.ts";
import { SETTINGS, surveyed, unread } from "../../node/data/reading.ts";
import { PEERS } from "../generator/admission.ts";
import { csvAt, nameOf, schemaAt, type Table } from "../generator/tables.ts";

export const NEVER_ABORTED = new AbortController().signal;

export interface Site {
	readonly own: OwnRecords;
	readonly set: RegisteredStream;
}

export class Sites {
	readonly #folder = mkdtempSync(join(tmpdir(), "althing-generated-"));
	readonly #registered = new Map<string, Site>();

	async register(table: Table, members: number): Promise<Site[]> {
		const sites: Site[] = [];
		for (let at = 0; at < members; at++) {
			const path = join(this.#folder, `${nameOf(table)}-${at}.csv`);
			const site = this.#registered.get(path) ?? (await registerSite(path, table, at));
			this.#registered.set(path, site);
			sites.push(site);
		}
		return sites;
	}

	remove(): void {
		rmSync(this.#folder, { recursive: true });
	}
}

async function registerSite(path: string, table: Table, at: number): Promise<Site> {
	writeFileSync(path, csvAt(table, at));
	const description = datasetSchemaShape.parse(schemaAt(table, at));
	const splitKey = new Uint8Array(32).fill(at);
	const survey = await surveyed(
		unread(path),
		description,
		splitKey,
		table.hasPersons ? "person" : "occurrences",
	);

	const { location, split, columns, trainingRows, heldOutRows, persons } = survey;
	const sizes = { trainingRows, heldOutRows, ...(persons && { persons }) };
	return {
		own: { ...withPublicSizes(sizes), description, columns, peer: PEERS[at]!, submitted: at === 0 },
		set: { ...sizes, location, split, splitKey, description, settings: SETTINGS },
	};
}

export async function readParts(registered: RegisteredStream, float32Codes: boolean): Promise<LocalRecords> {
	const set = await withCohortSizes({ ...registered, float32Codes }, NEVER_ABORTED);
	const split = { kind: set.split, key: set.splitKey, heldOutFraction: HELD_OUT_FRACTION };
	const parts = await readingWithSplit(
		set,
		(source) => collectParts({ ...set, source, split }),
		NEVER_ABORTED,
	);
	return { kind: "parts", ...parts };
}

export async function readWithSides(registered: RegisteredStream) {
	const set = await withCohortSizes(registered, NEVER_ABORTED);
	const split = { kind: set.split, key: set.splitKey, heldOutFraction: HELD_OUT_FRACTION };
	const request = { description: set.description, split, rows: set.trainingRows + set.heldOutRows };
	return readingWithSplit(set, (source) => collectWithSides(source, request), NEVER_ABORTED);
}

export function readWhole(set: RegisteredStream) {
	const { label, person } = set.description;
	return reading(set, (source) => collectRecords(source, { label, person }), { signal: NEVER_ABORTED });
}
