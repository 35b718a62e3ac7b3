/** `althing job`: submits, approves and monitors jobs. */

import { resolve } from "node:path";
import { type Command, Option } from "commander";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { awaitedText } from "#src/jobs/awaitedText.ts";
import type { JobStatus } from "../../api/jobs/jobStatus.ts";
import type { BundleFile } from "../../api/jobs/trainers.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { parsePositive, repeated } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { printable, shortId, table, timeText } from "../common/text.ts";
import { Awaited, waitFor } from "../common/waiting.ts";
import { ACCEPT_KEYS, fetchKeyReport, keyReportText, reviewKeys, UNUSABLE_KEYS } from "../data/keyReport.ts";
import { schemaProblems } from "../data/offerText.ts";
import { passesOf, passText } from "../data/passProgress.ts";
import { describeAbortedTrainers } from "../jobs/abortText.ts";
import { curvePointer, curveText } from "../jobs/curveText.ts";
import { disclosureBlocks } from "../jobs/disclosureText.ts";
import { jobCheckText } from "../jobs/jobCheckText.ts";
import { formatRoundCell, jobLine, jobStatusText, jobText, omittedText, waitsText } from "../jobs/jobText.ts";
import { planText } from "../jobs/planText.ts";
import { registerJobReport } from "../jobs/reportFile.ts";
import { type FileFlags, requireNoFileFlags, withFileFlags } from "../train/joint/fileFlags.ts";
import { reviewJob, reviewTrial } from "./inbox.ts";

/** How long `job submit` waits for the trial of a study on this node. */
const TRIAL_SECONDS = 5;
/** How many of the ended jobs `job ls` lists. */
const LISTED_ENDED = 50;

interface ApproveFlags extends FileFlags {
	acceptKeys?: boolean;
	code?: string;
	charter?: string;
	yes?: boolean;
	without?: string;
	isNamed?: true;
	file?: string;
}

export function registerJob(program: Command, bind: Bind): void {
	const job = program.command("job").description("submit, approve and monitor jobs");

	bind<{ acceptKeys?: boolean; code?: string; include?: string[]; wait?: boolean }>(
		job
			.command("submit <file>")
			.description(
				"submit a job file (YAML) to the federation; exit code 6 if this node must take part but refuses the job",
			)
			.option(
				"--code <folder>",
				"send this training code with the job; every organization must approve each new version",
			)
			.option(
				"--include <path>",
				"with --code, send this file even though Git ignores it or it looks like data; repeatable",
				repeated,
			)
			.option("--wait", "follow the job until it ends, and show which members it is waiting for")
			.option(...ACCEPT_KEYS),
		async (session, [file = ""], { acceptKeys, code, include, wait }) => {
			if (include !== undefined && code === undefined)
				throw new AlthingError(
					"usage.invalid",
					"--include requires --code FOLDER, because it selects a file in that folder.",
				);
			const { client, out } = session;
			const { jobFileWarning, readOpenJobFile } = await import("../jobs/jobFile.ts");
			const spec = await readOpenJobFile(file, client);
			const warning = jobFileWarning(spec);
			if (warning !== undefined) out.note(`warning: ${warning}`);
			if (code === undefined) await reviewKeys(session, { spec }, acceptKeys);
			const files = code === undefined ? undefined : await listedCode(code, include, out);
			const submitted = await (await client()).call("job.submit", { spec, code: files });
			for (const notice of submitted.notices ?? []) out.note(`warning: ${notice}`);
			for (const note of submitted.notes ?? []) out.note(printable(note));
			if (submitted.plan) out.note(planText(submitted.plan));
			const held = out.json ? undefined : await heldHere(await client(), submitted);
			const fileNotice = warning !== undefined && { notices: [warning, ...(submitted.notices ?? [])] };
			out.result({ ...submitted, ...fileNotice }, (job) =>
				[jobLine({ ...job, ...held }), ...disclosureBlocks(job.disclosure, out)].join("\n\n"),
			);
			if (submitted.cannotRun === undefined) {
				if (!wait) return exitCodes.ok;
				const { watchToAnswer } = await import("../jobs/answeredJob.ts");
				return watchToAnswer(session, submitted.id, { notesWaits: true });
			}

			out.note(
				"error: The job cannot run without this organization. Remove the cause of its refusal, and submit the job again.",
			);
			return exitCodes.refused;
		},
	);

	bind(
		job
			.command("check <file>")
			.description(
				"show what a job would reveal and its privacy cost, without submitting it; exit code 6 if it would be refused",
			),
		async (session, [file = ""]) => {
			const { client, out } = session;
			const { readOpenJobFile } = await import("../jobs/jobFile.ts");
			// Parsed here first, so that errors name the file's line and column.
			const spec = await readOpenJobFile(file, client);
			const check = await (await client()).call("job.check", { file: JSON.stringify(spec) });
			for (const notice of check.notices ?? []) out.note(`warning: ${notice}`);
			const keys = await fetchKeyReport(session, { spec });
			const problems = [
				...check.problems,
				...schemaProblems(check.schemas),
				...(keys?.isUsable === false ? [UNUSABLE_KEYS] : []),
			];
			out.result({ ...check, problems, keys }, (found) =>
				[...(keys === undefined ? [] : [keyReportText(keys)]), jobCheckText(found, out)].join("\n\n"),
			);
			return problems.length === 0 ? exitCodes.ok : exitCodes.refused;
		},
	);

	bind(
		job.command("keys <job>").description("show how a job parses this organization's record identifiers"),
		async ({ client, out }, [id = ""]) => {
			out.result(await (await client()).call("job.keys", { job: id }), ({ keys }) =>
				keys === undefined
					? "No report is available. Either the job does not compare record keys on this node, or your role is neither admin nor privacy_officer."
					: keyReportText(keys),
			);
		},
	);

	bind<{ records?: number; roundTrip?: number; megabits?: number; standIn?: string; ceiling?: number }>(
		job
			.command("plan <file>")
			.description("forecast a training job's accuracy, or estimate a job's cost under each protocol")
			.option(
				"--records <number>",
				"number of records at the largest organization (default: the number on this node)",
				parsePositive,
			)
			.option("--round-trip <ms>", "round-trip time between organizations (default: measured)", parsePositive)
			.option(
				"--megabits <number>",
				"bandwidth between organizations in Mbit/s (default: 100)",
				parsePositive,
			)
			.option(
				"--stand-in <file>",
				"base the forecast on this public data, which should resemble the job's data (admin only)",
				(path) => resolve(path),
			)
			.addOption(
				new Option(
					"--ceiling <accuracy>",
					"base the forecast on this expected accuracy without noise, e.g. 0.9",
				)
					.argParser(parsePositive)
					.conflicts("standIn"),
			),
		async ({ client, out }, [file = ""], { records, roundTrip, megabits, standIn, ceiling }) => {
			const { readOpenJobFile } = await import("../jobs/jobFile.ts");
			const spec = await readOpenJobFile(file, client);
			const given = { records, roundTripMs: roundTrip, megabitsPerSecond: megabits, standIn, ceiling };
			const { jobPlanText } = await import("../jobs/jobPlanText.ts");
			const plan = await (await client()).call("job.plan", { spec, ...given });
			for (const notice of plan.notices ?? []) out.note(`warning: ${notice}`);
			out.result(plan, () => jobPlanText(plan, out));
		},
	);

	bind<{ all?: boolean }>(
		job
			.command("ls")
			.description(`list jobs; on a terminal, finished jobs are limited to the ${LISTED_ENDED} most recent`)
			.option("--all", "list all jobs, even on a terminal"),
		async ({ client, out }, _, { all }) => {
			const answer = await (await client()).call(
				"job.list",
				all || out.json || !process.stdout.isTTY ? {} : { endedLimit: LISTED_ENDED },
			);
			out.result(answer, ({ jobs, omitted }) =>
				[
					table(
						["JOB", "NAME", "STATE", "HERE", "ROUND", "CREATED"],
						jobs.map((one) => [
							shortId(one.id),
							one.measuresColumns ? `${one.name} (measures the columns)` : one.name,
							one.without ? `${one.state} without ${awaitedText(one.without)}` : one.state,
							one.decision,
							formatRoundCell(one),
							timeText(one.createdAt),
						]),
						"No jobs.",
						out.colors.bold,
					),
					...waitsText(jobs),
					...(omitted === undefined ? [] : [omittedText(omitted)]),
				].join("\n\n"),
			);
		},
	);

	bind(
		job.command("show <job>").description("show a job and its rounds"),
		async ({ client, out }, [id = ""]) => {
			const node = await client();
			const detail = await node.call("job.show", { job: id });
			const { now } = await node.call("job.status", { job: detail.id });
			out.result({ ...detail, now }, (shown) => [jobText(shown, out), ...curvePointer(shown)].join("\n\n"));
		},
	);

	bind(
		job
			.command("curve <job>")
			.description(
				"show a custom trainer's learning curves on local data, and the metrics that its script logged",
			),
		async ({ client, out }, [id = ""]) => {
			out.result(await (await client()).call("job.curve", { job: id }), (curve) => curveText(curve, out));
		},
	);

	registerJobReport(job, bind);

	bind(
		job
			.command("status <job>")
			.description("show the participants of the current round and what the job is waiting for"),
		async ({ client, out }, [id = ""]) => {
			const node = await client();
			const status = await node.call("job.status", { job: id });
			const passes = await passesOf(node, { job: status.id });
			out.result({ ...status, ...(passes.length > 0 && { passes }) }, () =>
				[jobStatusText(status, out), ...passes.map(passText)].join("\n"),
			);
		},
	);

	bind<{ timeout?: number }>(
		job
			.command("watch <job>")
			.description("follow a job until it ends, and print its result, if any")
			.option("--timeout <seconds>", "how long to wait for the job (exit code 7 on timeout)", parsePositive),
		async (session, [id = ""], { timeout }) => {
			const { watchToAnswer } = await import("../jobs/answeredJob.ts");
			return watchToAnswer(session, id, { timeoutSeconds: timeout });
		},
	);

	bind<FileFlags>(
		withFileFlags(job.command("file <job> <file>")).description(
			"supply this organization's data file for a job, without approving the job",
		),
		async (session, [id = "", file = ""], flags) => {
			const { nameFile } = await import("../train/joint/namingFile.ts");
			const named = await nameFile(session, id, file, flags);
			session.out.result(named, ({ dataset }) => `Registered the file as dataset ${dataset}.`);
		},
	);

	bind<ApproveFlags>(
		withFileFlags(
			job
				.command("approve <job>")
				.option(
					"--file <file>",
					"this organization's data file if the job needs one, or new records if it repeats a training",
				),
		)
			.description("approve a job on behalf of this organization")
			.option(
				"--without <analyses>",
				"approve a noise-free study except for the analyses with these numbers, such as 2,5",
			)
			.option(
				"--code <request>",
				"also approve the job's new code; pass the request ID that `althing inbox JOB` shows",
			)
			.option(
				"--charter <hash>",
				"first confirm that the federation's charter has this hash, as `federation confirm` does",
			)
			.option(
				"--yes",
				"skip the confirmation prompt for a job selected by name, a flagged job or a model validation",
			)
			.option(...ACCEPT_KEYS),
		async (
			session,
			[id = ""],
			{ acceptKeys, code, charter, yes, isNamed, file, without: numbers, ...ofFile },
		) => {
			const { client, out } = session;
			const without = numbers === undefined ? undefined : analysisIndices(numbers);
			if (file === undefined) requireNoFileFlags(ofFile);
			if (charter !== undefined) await (await client()).call("federation.confirm", { charterHash: charter });
			const named =
				file === undefined
					? undefined
					: await (await import("../train/joint/namingFile.ts")).nameFile(session, id, file, ofFile, true);
			await (isNamed || named?.warnings.length ? reviewJob : reviewTrial)(session, id, yes);
			await reviewKeys(session, { job: id }, acceptKeys);
			if (code !== undefined) await (await client()).call("trainer.approve", { request: code });
			out.result(await (await client()).call("job.approve", { job: id, without }), jobLine);
			if (without !== undefined) {
				out.note(
					"You approved the other analyses. The analyses that no member has held back will run as a separate job, and this job will then end as rejected.",
				);
				const { held } = await (await client()).call("job.status", { job: id });
				if (held !== undefined) out.note(held.message);
			}
		},
	);

	for (const [verb, description] of [
		["reject", "reject a job on behalf of this organization"],
		["abort", "stop a job permanently"],
	] as const) {
		bind<{ reason?: string }>(
			job
				.command(`${verb} <job>`)
				.description(description)
				.option("--reason <text>", "reason to send to the other organizations"),
			async ({ client, out }, [id = ""], { reason }) => {
				const node = await client();
				const ended = await node.call(`job.${verb}`, { job: id, reason }).catch(async (error: unknown) => {
					throw verb === "abort" ? await pointToTraining(node, id, error) : error;
				});
				out.result(ended, jobLine);
				if (verb !== "abort") return;
				// The abort has succeeded, even if the job cannot be read.
				const shown = await node.call("job.show", { job: ended.id }).catch(() => undefined);
				const note = shown && describeAbortedTrainers(shown.spec);
				if (note !== undefined) out.note(note);
			},
		);
	}

	bind(
		job
			.command("resume <job>")
			.description("resume a waiting or failed job from the last round that the participants agreed on"),
		async ({ client, out }, [id = ""]) => {
			out.result(await (await client()).call("job.resume", { job: id }), jobLine);
		},
	);

	bind(
		job
			.command("continue <job>")
			.description(
				"let a job continue that halted because a noise-free round failed or the quota of identifier lookups was reached",
			),
		async ({ client, out }, [id = ""]) => {
			out.result(await (await client()).call("job.continue", { job: id }), jobLine);
		},
	);
}

/** Adds the training's ID to the refusal to abort a completed measurement, whose ID is the one that members approved. */
async function pointToTraining(node: RpcClient, job: string, error: unknown): Promise<unknown> {
	if (!(error instanceof AlthingError) || error.code !== "job.ended") return error;
	const shown = await node.call("job.show", { job }).catch(() => undefined);
	if (shown?.state !== "completed" || shown.spec.followedBy === undefined) return error;

	const { explainCompletedMeasurement } = await import("../../training/member/closedJob.ts");
	const message = explainCompletedMeasurement(shown, (await node.call("job.list", {})).jobs);
	return message === undefined ? error : new AlthingError(error.code, message, error.facts);
}

/** People count analyses from 1, and the RPC from 0. */
function analysisIndices(numbers: string): number[] {
	if (/^[1-9]\d?(, ?[1-9]\d?)*$/.test(numbers)) return numbers.split(",").map((number) => Number(number) - 1);
	throw new AlthingError(
		"usage.invalid",
		"--without takes a list of analysis numbers, such as 2,5. The first analysis is number 1.",
	);
}

/** Returns a study's status if this node has not accepted it by the end of its trial, or after a short wait. */
async function heldHere(
	rpc: RpcClient,
	{ id, technique, decision }: JobStatus,
): Promise<JobStatus | undefined> {
	if (technique !== "study" || decision !== "pending") return undefined;

	let status: JobStatus | undefined;
	await waitFor({ note: () => undefined }, TRIAL_SECONDS, async () => {
		status = await rpc.call("job.status", { job: id });
		const isChecking = status.decision === "pending" && status.now?.step === "preparation";
		return isChecking ? new Awaited("the node to check the job") : status;
	}).catch((error) => {
		if (!hasCode(error, "cli.wait_timeout")) throw error;
	});
	return status?.decision === "pending" ? status : undefined;
}

/** Reads a folder of code, and shows the submitter which files it has. */
async function listedCode(folder: string, include: string[] | undefined, out: Output): Promise<BundleFile[]> {
	const { codeFolderText, readCodeFolder } = await import("../jobs/codeFolder.ts");
	const code = await readCodeFolder(folder, include);
	out.note(codeFolderText(code));
	return [...code.files];
}
