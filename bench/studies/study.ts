/** Runs a whole study through the CLI at four daemons, kills one on the way, and compares the results with R's. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "../../crypto/error.ts";
import type { JobDetail } from "../../node/api/jobs/jobs.ts";
import type { StudyAnswer } from "../../src/techniques/study/contract/answer.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { until } from "../../testnet/deadline.ts";
import type { Bench, Cell, Table } from "../bench.ts";
import { withDaemonsOf } from "../daemons/builtDaemons.ts";
import { type Compared, compareWithPooled } from "./trial/comparison.ts";
import { althing, hospitalRecords, openHospitals, trialFile } from "./trial/hospitals.ts";

type Options = { out: string; curves: string };

const TIMEOUT_MS = 600_000;
const KILL_AFTER_ROUNDS = 3;
const FORMATS = ["html", "pdf", "csv"];
/** Unless all are asked for, a curve's quantities are printed for one in this many event times. */
const CURVE_STRIDE = 40;

export const study: Bench<Options> = {
	name: "study",
	summary: "commands, approvals and deviation from R of a whole study, with one of four nodes killed",
	options: {
		out: { description: "folder for the reports and the commands' output", default: "reports/study" },
		curves: {
			description: "event times of the survival curves to print; all are compared",
			default: "some",
			choices: ["some", "all"],
		},
	},
	libraries: [],
	notes: [
		"The job is bench/studies/trial/job.yaml, in exact mode. Four daemons hold 40, 30, 20 and 10 % of the GBSG2 breast cancer trial.",
		"The commands are all that people type once the federation exists and the datasets are registered.",
		"The reference is R on the pooled table (bench/studies/trial/pooled.R). Its Cox model is stratified by hospital, like the study's.",
		"A deviation is the difference in the quantity's standard errors. Counts, quantiles, tests and likelihoods have a difference only.",
	],
	async run({ out, curves }) {
		await mkdir(out, { recursive: true });
		return withDaemonsOf("study", await hospitalRecords(), async (daemons, stopping) => {
			const signal = AbortSignal.any([stopping, AbortSignal.timeout(TIMEOUT_MS)]);
			await openHospitals(daemons, signal);
			const { answer, tables } = await runStudy(daemons, out, signal);
			const compared = [...(await compareWithPooled(answer))];
			const details = compared.map(([kind, rows]) => ({
				title: kind,
				rows: (curves === "all" ? rows : thinned(rows)).map(detailRow),
			}));
			return [...tables, ...details, { title: "Largest deviations", rows: compared.map(summaryRow) }];
		});
	},
};

/** Acts as the study's lead at the first node, and as a privacy officer at the others. */
async function runStudy(daemons: readonly Daemon[], out: string, signal: AbortSignal) {
	const [lead, ...others] = daemons as [Daemon, ...Daemon[]];
	const commands: Record<string, Cell>[] = [];
	const transcript: string[] = [];
	const enter = async (daemon: Daemon, ...args: string[]) => {
		const command = `althing ${args.join(" ").replace(trialFile("job.yaml"), "job.yaml")}`;
		const output = await althing(daemon, args, signal);
		commands.push({ at: daemon.name, command });
		transcript.push(`${daemon.name}$ ${command}\n${output}`);
		return output;
	};
	const { id } = JSON.parse(await enter(lead, "job", "submit", trialFile("job.yaml"), "--json"));
	const job = id.slice(0, 12);
	const approve = async () => {
		// The curves reveal single times, so the lead's own node asks a person too.
		for (const daemon of daemons) {
			await untilJob(daemon, job, "to arrive", () => true, signal);
			await enter(daemon, "inbox", job);
			await enter(daemon, "job", "approve", job);
		}
		await enter(lead, "job", "watch", job);
	};
	const [outage] = await Promise.all([killMidway(lead, others[0]!, job, signal), approve()]);
	for (const format of FORMATS)
		await enter(lead, "job", "report", job, "--force", "--out", join(out, `study.${format}`));
	await writeFile(join(out, "transcript.txt"), transcript.join("\n"));

	const isDone = ({ state }: JobDetail) => state === "completed";
	const views = await Promise.all(daemons.map((daemon) => untilJob(daemon, job, "to end", isDone, signal)));
	const answer = views[0]!.answer as unknown as StudyAnswer;
	const effort = {
		commands: commands.length,
		approvals: commands.filter(({ command }) => String(command).includes("job approve")).length,
		rounds: answer.rounds,
		"organizations in every sum": answer.organizations,
		"nodes with this answer": views.filter((view) => isDeepStrictEqual(view.answer, answer)).length,
	};
	const tables: Table[] = [
		{ title: "Commands", rows: commands },
		{ title: "Effort", rows: [effort] },
		{ title: "Outage", rows: [outage] },
	];
	return { answer, tables };
}

/** Kills a node during the study, and restarts it once the lead's node says that the study waits for it. */
async function killMidway(lead: Daemon, victim: Daemon, job: string, signal: AbortSignal) {
	await untilJob(lead, job, "to run", ({ history }) => history.length >= KILL_AFTER_ROUNDS, signal);
	await victim.kill();
	const isStopped = ({ state }: JobDetail) => state === "waiting" || state === "completed";
	const { state, history, reason = "" } = await untilJob(lead, job, "to wait", isStopped, signal);
	if (state === "completed")
		throw new AlthingError("bench.wrong_result", "The study ended before the node was killed. Run it again.");
	await victim.start(signal);
	return { killed: victim.name, "after rounds": history.length, "the lead saw": reason };
}

function untilJob(
	daemon: Daemon,
	job: string,
	what: string,
	holds: (detail: JobDetail) => boolean,
	signal: AbortSignal,
): Promise<JobDetail> {
	const probe = async () => {
		const { jobs } = await daemon.client.call("job.list", {});
		if (!jobs.some(({ id }) => id.startsWith(job))) return undefined;
		const detail = await daemon.client.call("job.show", { job });
		return holds(detail) ? detail : undefined;
	};
	return until(probe, { what: `the study ${what} at ${daemon.name}`, timeoutMs: TIMEOUT_MS, signal });
}

function thinned(rows: readonly Compared[]): Compared[] {
	const pointOf = ({ quantity }: Compared) => /, \w+, day \d+$/.exec(quantity)?.[0];
	const points = [...new Set(rows.flatMap((row) => pointOf(row) ?? []))];
	const kept = new Set([
		undefined,
		...points.filter((_, index) => index % CURVE_STRIDE === CURVE_STRIDE - 1),
	]);
	return rows.filter((row) => kept.has(pointOf(row)));
}

const digits = (value: number | null) => (value === null ? "none" : String(Number(value.toPrecision(9))));
const small = (value: number | undefined) => (value ? value.toExponential(1) : String(value ?? "-"));

function detailRow({ quantity, value, pooled, difference, deviation }: Compared) {
	return {
		quantity,
		Althing: digits(value),
		R: digits(pooled),
		difference: small(difference),
		"standard errors": small(deviation),
	};
}

function summaryRow([analysis, rows]: readonly [string, readonly Compared[]]) {
	const others = rows.filter(({ deviation }) => deviation === undefined);
	return {
		analysis,
		"numbers compared": rows.length,
		"in standard errors": small(Math.max(...rows.map(({ deviation = 0 }) => deviation))),
		"difference of the other numbers": small(Math.max(...others.map(({ difference }) => difference))),
	};
}
