/**
 * `althing privacy`: plans privacy budgets and tests privacy claims empirically. No command here charges a
 * budget.
 */

import { Argument, type Command, InvalidArgumentError, Option } from "commander";
import { allocationStrategies } from "../../api/data/allocationStrategies.ts";
import type { ParamsOf, ResultOf } from "../../rpc/methods/index.ts";
import { parseInteger, parsePositive, sitesPerPersonOption } from "../common/arguments.ts";
import type { Output } from "../common/output.ts";
import type { Bind, Session } from "../common/session.ts";
import { fields, figure, table } from "../common/text.ts";
import type { AuditOptions } from "../jobs/privacyAudit.ts";

/** The maximum number of phases into which `--rounds` is divided. */
const MAX_PHASES = 20;

interface SitesOptions {
	readonly sitesPerPerson?: number;
}

interface PlanOptions extends SitesOptions {
	readonly epsilon: number;
	readonly delta: number;
	readonly strategy: (typeof allocationStrategies)[number];
	readonly ratio?: number;
	readonly rounds?: number;
	readonly sampling?: number;
	readonly phases?: string;
}

interface RoundsOptions extends SitesOptions {
	readonly rounds: number;
	readonly noise: number;
	readonly sampling: number;
}

interface OptimizeOptions extends SitesOptions {
	readonly epsilon: number;
	readonly delta: number;
	readonly records: number;
	readonly parameters: number;
	readonly limit?: number;
	readonly signal?: number;
	readonly work?: number;
	readonly frontier?: number[];
}

export function registerPrivacy(program: Command, bind: Bind): void {
	const privacy = program.command("privacy").description("plan privacy budgets and test privacy claims");

	bind<PlanOptions>(
		privacy
			.command("plan")
			.description("allocate epsilon and delta across rounds or named phases")
			.requiredOption("--epsilon <epsilon>", "total epsilon", parsePositive)
			.requiredOption("--delta <delta>", "total delta, e.g. 1e-6", parsePositive)
			.addOption(
				new Option(
					"--strategy <strategy>",
					"how to divide the budget: equally, linearly, geometrically, by sensitivity, or so as to minimize the weighted variance",
				)
					.choices(allocationStrategies)
					.default("uniform"),
			)
			.option(
				"--ratio <ratio>",
				"for the geometric strategy, the ratio of each round's budget to that of the previous round",
				parsePositive,
			)
			.option("--rounds <rounds>", "number of rounds", parseInteger)
			.option(
				"--sampling <probability>",
				"probability that a record is sampled in a round (default: 1)",
				parsePositive,
			)
			.option(
				"--phases <file>",
				"YAML file of phases (name, rounds, samplingProbability, sensitivity, weight), instead of --rounds",
			)
			.addOption(sitesPerPersonOption()),
		plan,
	);

	bind<RoundsOptions>(
		privacy
			.command("cost")
			.addArgument(new Argument("<dataset>", "dataset whose budget to check"))
			.description("show the privacy cost of more training rounds, and how many fit in a dataset's budget")
			.requiredOption("--rounds <rounds>", "number of rounds", parseInteger)
			.requiredOption("--noise <multiplier>", "noise multiplier per round", parsePositive)
			.option("--sampling <probability>", "probability that a record is sampled in a round", parsePositive, 1)
			.addOption(sitesPerPersonOption()),
		async ({ client, out }, [dataset = ""], { rounds, noise, sampling, sitesPerPerson }) => {
			const asked = { dataset, rounds, noiseMultiplier: noise, samplingProbability: sampling };
			const answer = await (await client()).call("privacy.cost", { ...asked, ...given({ sitesPerPerson }) });
			out.result(answer, (cost) =>
				fields([
					["epsilon now", figure(cost.before)],
					[`after ${rounds} rounds`, figure(cost.after)],
					["cost", figure(cost.cost)],
					["at delta", cost.delta],
					["fits", cost.fits],
					["rounds that fit", cost.largestRounds],
				]),
			);
		},
	);

	bind<{ windowDays?: number }>(
		privacy
			.command("forecast <dataset>")
			.description("forecast when a dataset's budget runs out at the recent spending rate")
			.option("--window-days <days>", "days of history to extrapolate from (default: 30)", parsePositive),
		async ({ client, out }, [dataset = ""], { windowDays }) => {
			const answer = await (await client()).call("privacy.forecast", { dataset, ...given({ windowDays }) });
			out.result(answer, (forecast) => forecastText(forecast, out));
		},
	);

	bind<OptimizeOptions>(
		privacy
			.command("optimize")
			.description(
				"find the sampling rate, rounds and noise with the best signal-to-noise ratio for a budget",
			)
			.requiredOption("--epsilon <epsilon>", "total epsilon", parsePositive)
			.requiredOption("--delta <delta>", "total delta, e.g. 1e-6", parsePositive)
			.requiredOption(
				"--records <count>",
				"public or estimated number of records (or persons) across all organizations",
				parseInteger,
			)
			.requiredOption("--parameters <count>", "number of model parameters", parseInteger)
			.option("--limit <ratio>", "maximum acceptable noise-to-signal ratio (default: 1)", parsePositive)
			.option(
				"--signal <share>",
				"assumed norm of the mean clipped gradient as a fraction of the clipping norm; use public knowledge only (default: 0.3)",
				parsePositive,
			)
			.option(
				"--work <gradients>",
				"maximum number of gradients to compute in the whole job (default: 100 per record)",
				parsePositive,
			)
			.option("--frontier <epsilons>", "list the best settings for these epsilons, e.g. 0.5,1,2", parseList)
			.addOption(sitesPerPersonOption()),
		optimize,
	);

	bind<AuditOptions>(
		privacy
			.command("audit")
			.addArgument(new Argument("[id]", "ID or name of a job on this node, as printed by `althing train`"))
			.description(
				"test a job's privacy claim by training with canaries on local data; exit code 1 on a violation",
			)
			.option("--data <set>", "local dataset to train on (default: the job's)")
			.option("--job <file>", "audit the settings in this job file instead of an existing job")
			.addOption(
				new Option(
					"--attacker <attacker>",
					"what the attacker sees: every round's aggregate (sums), or only the final model (model), which uses mislabeled records as canaries",
				)
					.choices(["sums", "model"])
					.default("sums"),
			)
			.option(
				"--canaries <count>",
				"number of canaries; with --attacker model, at most one per record (default: 2000)",
				parseInteger,
			)
			.option(
				"--rounds <rounds>",
				"number of rounds (default: as in the job, but at most 200 unless the job's optimizer is automatic)",
				parseInteger,
			)
			.option(
				"--participants <count>",
				"assumed number of participants in each aggregate (default: 3, or 1 for a single-organization job)",
				parseInteger,
			)
			.option(
				"--significance <p>",
				"probability of falsely reporting a violation (default: 0.01)",
				parsePositive,
			),
		async (session, [id], options) =>
			(await import("../jobs/privacyAudit.ts")).auditJob(session, id, options),
	);
}

async function plan({ client, out }: Session, _: string[], options: PlanOptions): Promise<void> {
	const { epsilon, delta, strategy, ratio, sitesPerPerson } = options;
	const phases = (await phasesOf(options)) as ParamsOf<"privacy.plan">["phases"];
	const asked = { epsilon, delta, strategy, phases, ...given({ ratio, sitesPerPerson }) };
	const answer = await (await client()).call("privacy.plan", asked);
	out.result(answer, (allocation) =>
		[
			table(
				["PHASE", "ROUNDS", "NOISE", "SIGMA", "EPSILON ALONE"],
				allocation.phases.map((phase) => [
					phase.name,
					phase.rounds,
					Number(figure(phase.noiseMultiplier)),
					Number(figure(phase.sigma)),
					Number(figure(phase.epsilonAlone)),
				]),
				"No phases.",
				out.colors.bold,
			),
			fields([
				["total", `epsilon ${figure(allocation.epsilon)} at delta ${allocation.delta}`],
				["expected loss", figure(allocation.loss)],
			]),
		].join("\n\n"),
	);
}

/** Returns the phases from a file, or divides the rounds into phases of nearly equal length. */
async function phasesOf({ rounds, sampling = 1, phases }: PlanOptions): Promise<unknown> {
	if (phases !== undefined) {
		const { readObjectFile } = await import("../common/inputFile.ts");
		return (await readObjectFile(phases)).phases;
	}
	const total = rounds ?? 1;
	const count = Math.min(MAX_PHASES, total);
	let done = 0;
	return Array.from({ length: count }, (_, i) => {
		const end = Math.round((total * (i + 1)) / count);
		const first = done + 1;
		done = end;
		const name = first === end ? `round ${end}` : `rounds ${first} to ${end}`;
		return { name, rounds: end - first + 1, samplingProbability: sampling };
	});
}

function forecastText(forecast: ResultOf<"privacy.forecast">, out: Output): string {
	const head = fields([
		["epsilon spent", `${figure(forecast.epsilonSpent)} of ${forecast.epsilonLimit}`],
		["at delta", forecast.delta],
		["recent charges", forecast.recentCharges],
		[
			"exhausted at",
			forecast.exhaustedAt ??
				(forecast.recentCharges === 0 ? "no recent charges" : "not within the forecast"),
		],
	]);
	const course = table(
		["AT", "EPSILON"],
		forecast.course.map(({ at, epsilon }) => [at, Number(figure(epsilon))]),
		"",
		out.colors.bold,
	);
	return course === "" ? head : `${head}\n\n${course}`;
}

async function optimize({ client, out }: Session, _: string[], options: OptimizeOptions): Promise<void> {
	const { epsilon, delta, records, parameters, limit, signal, work, frontier, sitesPerPerson } = options;
	const answer = await (await client()).call("privacy.optimize", {
		epsilon,
		delta,
		records,
		parameters,
		...given({ utilityLimit: limit, largestWork: work, frontier, sitesPerPerson }),
		...(signal === undefined ? {} : { clipping: [{ norm: 1, signal }] }),
	});
	out.result(answer, ({ best, meetsLimit, excess, wouldMeet, frontier: settings }) => {
		const rows = [{ ...best, epsilon }, ...settings];
		const text = table(
			["EPSILON", "SAMPLING", "ROUNDS", "NOISE", "NOISE TO SIGNAL"],
			rows.map((row) => [
				row.epsilon,
				row.samplingProbability,
				row.rounds,
				Number(figure(row.noiseMultiplier)),
				Number(figure(row.noiseToSignal)),
			]),
			"No settings.",
			out.colors.bold,
		);
		const verdict = meetsLimit
			? "The limit is met."
			: `The limit is missed by a factor of ${figure(excess)}. ${wouldMeet?.records} records would meet it${
					wouldMeet?.epsilon === undefined ? "" : `, or epsilon ${figure(wouldMeet.epsilon)}`
				}.`;
		return `${text}\n\n${verdict}`;
	});
}

/** Drops undefined options, so that the node's defaults apply. */
function given<T extends Record<string, unknown>>(options: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
	return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as never;
}

function parseList(text: string): number[] {
	const values = text.split(",").map(Number);
	if (values.some((value) => !(value > 0))) {
		throw new InvalidArgumentError("It must be a comma-separated list of positive numbers.");
	}
	return values;
}
