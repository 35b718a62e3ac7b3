/** `althing disk`: shows what uses the data directory's disk, and removes the data of ended jobs. */
import { type Command, InvalidArgumentError } from "commander";
import { AlthingError } from "#crypto/error.ts";
import type { DiskUse, FreedSpace, JobOnDisk } from "../../api/operations/disk.ts";
import { DISK_CALL_MS, type DiskKind } from "../../api/operations/diskKinds.ts";
import { parseInteger } from "../common/arguments.ts";
import {
	createJobNotFound,
	idNamed,
	isTooShortForId,
	isWholeId,
	type Named,
	namedJobs,
} from "../common/names.ts";
import type { Output } from "../common/output.ts";
import { confirmOnTerminal, isAttended } from "../common/prompt.ts";
import type { Bind, Session } from "../common/session.ts";
import { bytesText, printable, shortId, table, timeText } from "../common/text.ts";

const DAY_MS = 86_400_000;
const PATIENTLY = { timeoutMs: DISK_CALL_MS };

const KIND_TEXT: Readonly<Record<DiskKind, string>> = {
	models: "models",
	checkpoints: "checkpoints",
	personal_models: "personal models",
	starting_models: "starting models",
	round_data: "round data",
	psi_results: "PSI results",
	journal: "journal and audit log",
	index: "index",
	embeddings: "embeddings",
	encoders: "encoders",
	logs: "logs",
	other: "reserve and other",
};

export function registerDisk(program: Command, bind: Bind): void {
	const disk = program.command("disk").description("show disk usage and delete the data of old jobs");

	bind<{ jobs?: number }>(
		disk
			.command("show")
			.description("show disk usage by kind of data, and list the largest jobs")
			.option("--jobs <count>", "how many jobs to list (default: 10)", parseInteger),
		async ({ client, out }, _, { jobs }) => {
			out.result(await (await client()).call("disk.show", { jobs }, PATIENTLY), (use) => useText(use, out));
		},
	);

	bind(
		disk
			.command("free [jobs...]")
			.description(
				"delete the models and round data of jobs that have ended; budget charges and the audit log are kept",
			)
			.option("--older-than <days>", "select every job that ended at least this many days ago", parseDays)
			.option("--yes", "delete without prompting; without this option, a script only gets a preview"),
		free,
	);
}

/** The node knows more ids than it lists, so it gets every unknown text that could be one. */
function resolveJob(known: readonly Named[], text: string): string {
	const id = idNamed(known, text);
	if (id === undefined && isTooShortForId(text)) throw createJobNotFound(text);
	return id ?? text;
}

async function free(
	{ client, out }: Session,
	names: string[],
	{ olderThan, yes }: { olderThan?: number; yes?: boolean },
): Promise<void> {
	if (names.length > 0 === (olderThan !== undefined))
		throw new AlthingError("usage.invalid", "Either name the jobs, or select them with --older-than DAYS.");

	const node = await client();
	const known = names.every(isWholeId) ? [] : await namedJobs(node);
	const selection =
		olderThan === undefined
			? { jobs: names.map((name) => resolveJob(known, name)) }
			: { endedBefore: new Date(Date.now() - olderThan * DAY_MS).toISOString() };
	const plan = await node.call("disk.free", { ...selection, dryRun: true }, PATIENTLY);
	// The operator should see whether a removal can be enough before it is made.
	const diskFull = out.json ? undefined : (await node.call("node.status", {})).diskFull;
	if (diskFull !== undefined) out.note(diskFull);

	const isEmpty = plan.jobs.length === 0 && plan.sizeBytes === 0;
	if (isEmpty || !(yes || isAttended(out))) {
		const advice = isEmpty ? "" : "\nNothing was removed. To go ahead, repeat the command with --yes.";
		out.result(plan, () => planText(plan, out) + advice);
		return;
	}

	if (!out.json) out.note(planText(plan, out));
	if (!yes) await confirmOnTerminal(out, "Remove this data for good?");

	// Only what was shown, although other jobs may have become removable since.
	const shown = plan.jobs.length > 0 ? { jobs: plan.jobs.map(({ id }) => id) } : selection;
	const done = await node.call("disk.free", shown, PATIENTLY);
	const late = done.kept.filter(({ id }) => !plan.kept.some((known) => known.id === id));
	out.result({ ...done, kept: [...plan.kept, ...late] }, () =>
		[...late.map(keptText), `Removed ${amountText(done)}.`].join("\n"),
	);
	if (!out.json && (await node.call("node.status", {})).diskFull !== undefined)
		out.note(
			"The node still reports a full disk. If `althing status` says so after a few seconds, delete other files on that disk or enlarge it.",
		);
}

function parseDays(text: string): number {
	if (/^\d{1,5}d?$/.test(text)) return Number.parseInt(text, 10);
	throw new InvalidArgumentError("must be a whole number of days, such as 90.");
}

function useText(
	{ directory, usedBytes, freeBytes, kinds, jobs, jobsWithData }: DiskUse,
	out: Output,
): string {
	const rows = kinds.map(({ kind, sizeBytes }) => [KIND_TEXT[kind], bytesText(sizeBytes)]);
	return [
		`${directory} uses ${bytesText(usedBytes)}, and its disk has ${bytesText(freeBytes)} free.`,
		table(["KIND", "SIZE"], rows, "", out.colors.bold),
		jobsWithData === 0
			? "No job has data on disk."
			: `The largest jobs (${jobs.length} of ${jobsWithData}):\n${jobsText(jobs, out)}`,
	].join("\n\n");
}

function planText(plan: FreedSpace, out: Output): string {
	const { jobs, kept, sizeBytes } = plan;
	return [
		...(jobs.length === 0 ? [] : [jobsText(jobs, out), ""]),
		...kept.map(keptText),
		jobs.length === 0 && sizeBytes === 0
			? "There is nothing to remove."
			: `This removes ${amountText(plan)}.`,
	].join("\n");
}

function keptText({ id, name, reason }: FreedSpace["kept"][number]): string {
	return printable(`Skipping ${name} (${shortId(id)}): ${reason}.`);
}

function jobsText(jobs: readonly JobOnDisk[], out: Output): string {
	const rows = jobs.map(({ id, name, state, endedAt, sizeBytes }) => [
		shortId(id),
		name,
		state,
		endedAt && timeText(endedAt),
		bytesText(sizeBytes),
	]);
	return table(["JOB", "NAME", "STATE", "ENDED", "SIZE"], rows, "", out.colors.bold);
}

function amountText({ jobs: { length }, sizeBytes }: FreedSpace): string {
	if (length === 0) return `${bytesText(sizeBytes)} of jobs that were removed earlier`;
	return `the data of ${length} ${length === 1 ? "job" : "jobs"}, ${bytesText(sizeBytes)}`;
}
