/** The commands that users type to get from raw files to a model, alone and in a federation. */
import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { parse, stringify } from "yaml";
import { AlthingError } from "../../crypto/error.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { until } from "../../testnet/deadline.ts";
import type { CodebookEntry, RawTable } from "./rawTables.ts";

export interface Journey {
	/** The `althing.mjs` to run. */
	readonly program: string;
	readonly daemons: readonly Daemon[];
	/** Flags for `althing train`, such as the epsilon. */
	readonly flags: readonly string[];
	readonly signal: AbortSignal;
}

/** Trains on the whole raw file, without a schema. @returns the job */
export function trainAlone(journey: Journey, table: RawTable): Promise<string> {
	return train(journey, table, [join(table.folder, "train.csv"), "--label", table.label]);
}

/** One member drafts a schema and completes it, each registers its third, and the first trains. @returns the job */
export async function trainTogether(journey: Journey, table: RawTable): Promise<string> {
	const { daemons } = journey;
	const name = table.name.toLowerCase().replaceAll("_", "-");
	const siteFile = (site: number) => join(table.folder, `site-${site + 1}.csv`);
	const schemaFile = join(daemons[0]!.organization.home, `${name}.yaml`);

	const draft = await althing(journey, 0, [
		"data",
		"describe",
		siteFile(0),
		"--label",
		table.label,
		"--name",
		name,
	]);
	await writeFile(schemaFile, stringify(completed(parse(draft), table), { aliasDuplicateObjects: false }));

	for (const site of daemons.keys())
		await althing(journey, site, ["data", "add", name, siteFile(site), "--schema", schemaFile]);

	const job = await train(journey, table, ["--data", name, "--federation"]);
	for (const { client } of daemons)
		await until(async () => (await client.call("job.show", { job })).state === "completed" || undefined, {
			what: `every member to complete the job on ${name}`,
			timeoutMs: 60_000,
			signal: journey.signal,
		});
	return job;
}

/** @returns the JSON that `model predict` prints for the test records */
export function predict(journey: Journey, { folder }: RawTable, job: string): Promise<string> {
	return althing(journey, 0, ["--json", "model", "predict", job, join(folder, "test.csv")]);
}

async function train(journey: Journey, { name }: RawTable, args: readonly string[]): Promise<string> {
	const output = join(journey.daemons[0]!.organization.home, `model-${name}`);
	return JSON.parse(
		await althing(journey, 0, ["--json", "train", ...args, ...journey.flags, "--output", output]),
	).job;
}

interface Draft {
	readonly features: { readonly columns: Readonly<Record<string, { readonly kind: string }>> };
}

/** Completes a draft schema from the codebook. */
export function completed(
	draft: Draft,
	{ label, isRegression, codebook }: Pick<RawTable, "label" | "isRegression" | "codebook">,
): object {
	const columns = Object.entries(draft.features.columns).map(([name, { kind }]) => [
		name,
		columnOf(kind, codebook[name]!),
	]);
	const { bounds, values: classes } = codebook[label]!;
	return {
		...draft,
		label: { column: label, ...(isRegression ? { kind: "number", bounds } : { kind: "class", classes }) },
		features: { ...draft.features, columns: Object.fromEntries(columns) },
	};
}

/**
 * The draft saw one member's file, which may have no gap, or only 0 and 1 of a count. The codebook overrules it. A
 * missing number becomes its lower bound, which is usually zero.
 */
function columnOf(drafted: string, { bounds, values, hasGaps }: CodebookEntry): object {
	if (drafted === "yes-no" && values.length <= 2) return { kind: drafted, ...(hasGaps && { missing: "no" }) };
	if (drafted === "category" || bounds === undefined) return { kind: "category", values };
	return {
		kind: typeof bounds[0] === "number" ? "number" : "date",
		bounds,
		...(hasGaps && { missing: bounds[0] }),
	};
}

/** Runs a command at one organization. @throws AlthingError `bench.failed` with what the command said */
async function althing(
	{ program, daemons, signal }: Journey,
	site: number,
	args: readonly string[],
): Promise<string> {
	const all = [program, "--data-dir", daemons[site]!.organization.dataDirectory, ...args];
	try {
		return (await promisify(execFile)(process.execPath, all, { maxBuffer: 2 ** 28, signal })).stdout;
	} catch (cause) {
		const { stdout = "", stderr = "" } = cause as { stdout?: string; stderr?: string };
		throw new AlthingError("bench.failed", `althing ${args.join(" ")}\n${stderr}${stdout}`, {}, { cause });
	}
}
