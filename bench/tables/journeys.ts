/** The commands that users type to get from raw files to a model, alone and in a federation. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { AlthingError } from "../../crypto/error.ts";
import { rowsOf } from "../../node/data/files/separator.ts";
import { recognizeEvent } from "../../src/data/derivation/eventClass.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { until } from "../../testnet/deadline.ts";

export interface TableFiles {
	readonly name: string;
	/** The column to predict, or the event of a survival table. */
	readonly label: string;
	/** The follow-up time of a survival table. */
	readonly time?: string;
	/** Holds train.csv, site-1.csv to site-3.csv and test.csv. */
	readonly folder: string;
}

export interface Journey {
	/** The `althing.mjs` to run. */
	readonly program: string;
	readonly daemons: readonly Daemon[];
	/** Flags for `althing train`, such as the epsilon. */
	readonly flags: readonly string[];
	readonly signal: AbortSignal;
}

/** The models that these are compared with treat rows as independent. */
const BY_ROW = "--no-person";

/** Trains on the whole raw file, without a schema. @returns the job */
export function trainAlone(journey: Journey, table: TableFiles): Promise<string> {
	return train(journey, table, [join(table.folder, "train.csv"), ...listTargetFlags(table), BY_ROW]);
}

/** The first member proposes a training on its part, and each other one approves it and names its own. @returns the job */
export async function trainTogether(journey: Journey, table: TableFiles): Promise<string> {
	const { daemons } = journey;
	const name = table.name.toLowerCase().replaceAll("_", "-");
	const siteFile = (site: number) => join(table.folder, `site-${site + 1}.csv`);

	const proposal = [siteFile(0), ...listTargetFlags(table), "--federation", "--name", name, BY_ROW];
	const approve = (site: number) =>
		althing(journey, site, [
			"job",
			"approve",
			name,
			"--file",
			siteFile(site),
			"--wait",
			"120",
			"--no-prompt",
			BY_ROW,
		]);
	const [job] = await Promise.all([
		train(journey, table, proposal),
		...[...daemons.keys()].slice(1).map(approve),
	]);

	for (const { client } of daemons)
		await until(async () => (await client.call("job.show", { job })).state === "completed" || undefined, {
			what: `every member to complete the job on ${name}`,
			timeoutMs: 60_000,
			signal: journey.signal,
		});
	return job;
}

/** @returns the JSON that `model predict` prints for the test records */
export function predict(journey: Journey, { folder }: TableFiles, job: string): Promise<string> {
	return althing(journey, 0, ["--json", "model", "predict", job, join(folder, "test.csv")]);
}

/** The scores do not depend on which of two classes is the event. */
function listTargetFlags({ label, time, folder }: TableFiles): string[] {
	if (time !== undefined) return ["--time", time, "--event", label];
	const [header = [], ...rows] = rowsOf(readFileSync(join(folder, "train.csv"), "utf8"), ",", true);
	const classes = [...new Set(rows.map((row) => row[header.indexOf(label)] ?? ""))].filter(Boolean).sort();
	const isUnclear = classes.length === 2 && recognizeEvent(classes) === undefined;
	return ["--label", label, ...(isUnclear ? ["--event", classes[1]!] : [])];
}

async function train(journey: Journey, { name }: TableFiles, args: readonly string[]): Promise<string> {
	const output = join(journey.daemons[0]!.organization.home, `model-${name}`);
	return JSON.parse(
		await althing(journey, 0, ["--json", "train", ...args, ...journey.flags, "--output", output]),
	).job;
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
