/** The testnet's final checks and summary: each node's model, its accuracy and its costs. */

import { bytesText } from "../node/cli/common/text.ts";
import { EXACT_TEXT } from "../src/audit/statedDisclosure.ts";
import { importSafetensors } from "../src/learning/formats/safetensors.ts";
import {
	accuracyText,
	informative,
	namedText,
	type ShownMetrics,
} from "../src/techniques/training/evaluation/metricText.ts";
import type { TreeJob } from "../src/techniques/trees/job/treeJob.ts";
import type { Daemon } from "./daemon.ts";
import type { DataSlices } from "./dataSlices.ts";
import { until } from "./deadline.ts";
import type { Quality } from "./pooledBaseline.ts";
import { pooledBaseline, qualityOf } from "./pooledBaseline.ts";
import { roundCosts } from "./progress.ts";
import type { Reporter } from "./reporter.ts";
import type { Rounds } from "./rounds.ts";
import type { Incidents } from "./scenario.ts";
import { treeQuality } from "./treeQuality.ts";

const BYTES_OF_A_PLAIN_PARAMETER = 4;

export interface Outcome {
	/** The checks that failed. */
	readonly problems: readonly string[];
	readonly models: readonly {
		readonly organization: string;
		readonly hash: string;
		readonly rounds: number;
	}[];
	readonly parameters: number;
	/** The quality on the global test set or, for a custom trainer, on the organizations' test sets. */
	readonly privateModel: Partial<Quality> & Pick<ShownMetrics, "accuracyInterval" | "namedMetrics">;
	/**
	 * The baseline: the same model trained on the pooled records without privacy, and evaluated on the same
	 * test set.
	 */
	readonly pooledModel?: Quality;
	readonly budgets: readonly {
		readonly organization: string;
		readonly epsilonSpent: number;
		readonly epsilonLeft: number;
		readonly epsilon: number;
		readonly delta: number;
		/** The number of jobs with exact results, which epsilon does not cover. */
		readonly exactResults: number;
	}[];
	/**
	 * Means over the rounds that needed one attempt and were not slowed. Bytes and CPU time are per
	 * participant.
	 */
	readonly perRound: {
		readonly bytesSent: number;
		readonly bytesReceived: number;
		/** The baseline size, at 4 bytes per parameter. */
		readonly naiveBytes: number;
		readonly cpuSeconds: number | undefined;
		readonly seconds: number;
	};
	readonly secondsToFirstRound: number;
	readonly incidents: Incidents;
	/**
	 * For gossip or personalization: the accuracy of each node's model on the global test set, and how much the
	 * models differ.
	 */
	readonly ownModels?: {
		readonly accuracies: readonly number[];
		/** The largest distance between two nodes' parameters, divided by the largest norm. */
		readonly relativeDistance: number;
	};
}

export async function concluded(facts: {
	readonly daemons: readonly Daemon[];
	readonly job: string;
	readonly dataset: string;
	readonly plannedRounds: number;
	readonly rounds: Rounds;
	/** Absent for a custom trainer, whose model the nodes cannot run. */
	readonly slices?: DataSlices | undefined;
	readonly secondsToFirstRound: number;
	readonly incidents: Incidents;
	/** False for gossip, where each node ends with its own model. */
	readonly hasGlobalModel: boolean;
	/** Whether each organization trains a personalized model in addition to the global model. */
	readonly isPersonal: boolean;
	/** The job, if it trains a tree model. */
	readonly trees?: TreeJob | undefined;
}): Promise<Outcome> {
	const { daemons, job, dataset, plannedRounds, rounds, slices, secondsToFirstRound, incidents } = facts;
	const problems: string[] = [];
	for (const { name, running } of daemons) if (!running) problems.push(`${name} is not running at the end`);
	const running = daemons.filter((daemon) => daemon.running);
	const models = await Promise.all(
		running.map(async ({ name, client }) => {
			const { hash, round } = await client.call("model.show", { job });
			const { round: agreed } = await client.call("job.show", { job });
			if (agreed !== plannedRounds) problems.push(`${name} ended at round ${agreed} of ${plannedRounds}`);
			return { organization: name, hash, rounds: agreed, modelRound: round };
		}),
	);
	const hashes = new Set(models.map(({ hash }) => hash));
	if (facts.hasGlobalModel && hashes.size !== 1) {
		problems.push(
			`the nodes ended with ${hashes.size} different models: ${models.map(({ organization, hash }) => `${organization} ${hash.slice(0, 12)}`).join(", ")}`,
		);
	}
	for (const round of rounds.disagreements)
		problems.push(`nodes disagree on the survivors of round ${round}`);

	const { parameters, ...quality } =
		slices === undefined
			? await reportedQuality(running[0]!, job)
			: await testedQuality(running, job, slices, facts);
	const budgets = await Promise.all(
		running.map(async ({ name, client }) => {
			const { budgets: shown } = await client.call("budget.show", { dataset });
			// The node omits epsilon if it has no finite bound, which exceeds any budget.
			const {
				epsilonSpent = Number.POSITIVE_INFINITY,
				epsilonRemaining,
				epsilon,
				delta,
				exactResults = 0,
			} = shown[0]!;
			if (epsilonSpent > epsilon) problems.push(`${name} spent more than its budget`);
			return {
				organization: name,
				epsilonSpent,
				epsilonLeft: epsilonRemaining,
				epsilon,
				delta,
				exactResults,
			};
		}),
	);
	return {
		problems,
		models,
		parameters,
		...quality,
		budgets,
		perRound: {
			...averageCosts(rounds),
			naiveBytes: BYTES_OF_A_PLAIN_PARAMETER * parameters,
		},
		secondsToFirstRound,
		incidents,
	};
}

type JudgedModels = Pick<Outcome, "parameters" | "privateModel" | "pooledModel" | "ownModels">;

/** Returns the metrics that the organizations measured on their own test sets. */
async function reportedQuality({ client }: Daemon, job: string): Promise<JudgedModels> {
	const {
		parameterCount,
		evaluationLoss: loss,
		accuracy,
		accuracyInterval,
		namedMetrics,
	} = informative(await client.call("model.show", { job }));
	return {
		parameters: parameterCount,
		privateModel: {
			...(loss === undefined ? {} : { loss }),
			...(accuracy === undefined ? {} : { accuracy }),
			...(accuracyInterval === undefined ? {} : { accuracyInterval }),
			...(namedMetrics === undefined ? {} : { namedMetrics }),
		},
	};
}

async function testedQuality(
	running: readonly Daemon[],
	job: string,
	slices: DataSlices,
	{ hasGlobalModel, isPersonal, trees }: Parameters<typeof concluded>[0],
): Promise<JudgedModels> {
	if (trees !== undefined) return await treeQuality(running[0]!, job, trees, slices);
	const { model, parameters } = await downloadedModel(running[0]!, job, isPersonal);
	const ownModels =
		hasGlobalModel && !isPersonal ? undefined : await ownModelsOf(running, job, isPersonal, slices);
	return {
		parameters: parameters.length,
		privateModel: await qualityOf(model, parameters, slices.test),
		pooledModel: await pooledBaseline(model, slices.pooled, slices.test),
		...(ownModels === undefined ? {} : { ownModels }),
	};
}

async function ownModelsOf(
	daemons: readonly Daemon[],
	job: string,
	personal: boolean,
	slices: DataSlices,
): Promise<NonNullable<Outcome["ownModels"]>> {
	const models = await Promise.all(daemons.map((daemon) => downloadedModel(daemon, job, personal)));
	const accuracies: number[] = [];
	for (const { model, parameters } of models)
		accuracies.push((await qualityOf(model, parameters, slices.test)).accuracy);
	const distance = (one: ArrayLike<number>, other: (at: number) => number) => {
		let squares = 0;
		for (let i = 0; i < one.length; i++) squares += (one[i]! - other(i)) ** 2;
		return Math.sqrt(squares);
	};
	const vectors = models.map(({ parameters }) => parameters);
	const farthest = Math.max(...vectors.flatMap((one) => vectors.map((two) => distance(one, (i) => two[i]!))));
	const largest = Math.max(...vectors.map((one) => distance(one, () => 0)));
	return { accuracies, relativeDistance: farthest / largest };
}

async function downloadedModel({ client }: Daemon, job: string, personal: boolean) {
	if (personal) await untilPersonal(client, job);
	const { files } = await client.call("model.export", { job, format: "safetensors", personal });
	return importSafetensors(await client.download(files[0]!.path));
}

/** Waits for the personalized model, which is finished in the background after the last round. */
async function untilPersonal(client: Daemon["client"], job: string): Promise<void> {
	const probe = async () => {
		const { round, personal } = await client.call("model.show", { job });
		return personal?.rounds === round ? true : undefined;
	};
	const { signal } = new AbortController();
	await until(probe, { what: "a node's personalized model", timeoutMs: PERSONAL_TIMEOUT_MS, signal });
}

const PERSONAL_TIMEOUT_MS = 60_000;

function averageCosts(rounds: Rounds) {
	// Skip the first round, which includes setup costs, and retried rounds, which include extra work.
	const costs = rounds.agreed
		.filter((round) => round > 1 && [...rounds.reports(round).values()][0]?.attempt === 0)
		.filter((round) => !rounds.slowed.has(round))
		.map((round) => roundCosts(rounds.reports(round)));
	const chosen = costs.length > 0 ? costs : rounds.agreed.map((round) => roundCosts(rounds.reports(round)));
	const mean = (values: number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;
	const cpu = chosen.map(({ cpuSeconds }) => cpuSeconds).filter((value) => value !== undefined);
	return {
		bytesSent: Math.round(mean(chosen.map(({ bytesSent }) => bytesSent))),
		bytesReceived: Math.round(mean(chosen.map(({ bytesReceived }) => bytesReceived))),
		cpuSeconds: cpu.length === 0 ? undefined : mean(cpu),
		seconds: mean(chosen.map(({ seconds }) => seconds)),
	};
}

const percent = (share: number) => `${(100 * share).toFixed(1)} %`;

/** Falls back to the loss if the script reports no accuracy. */
function ownQuality({ accuracy = 0, accuracyInterval, loss }: Outcome["privateModel"]): string {
	if (accuracyInterval && accuracy > 0)
		return `accuracy      ${accuracyText({ accuracy, accuracyInterval })}`;
	const lost = loss === undefined ? "unknown" : loss.toFixed(3);
	return accuracy === 0 ? `loss          ${lost}` : `accuracy      ${percent(accuracy)}, loss ${lost}`;
}

function reportedLines(reported: Outcome["privateModel"], isPrivate: boolean): string[] {
	const named = namedText(reported);
	const lines = [
		...((reported.loss ?? reported.accuracy) === undefined ? [] : [`  ${ownQuality(reported)}`]),
		...(named === undefined ? [] : [`  metrics       ${named}`]),
	];
	if (lines.length === 0) return ["  metrics       none were reported for the final model"];
	return [
		...lines,
		`                (on the organizations' test sets${isPrivate ? ", measured with noise" : ""})`,
	];
}

function budgetLines(budgets: Outcome["budgets"]): string[] {
	const isExact = budgets.some(({ exactResults }) => exactResults > 0);
	const left = budgets.map(
		({ organization, epsilonLeft, epsilon }) =>
			`${organization} ${epsilonLeft.toFixed(2)} of ${epsilon.toFixed(2)}`,
	);
	return [
		`  budget left   ${left.join("\n                ")}`,
		`                (epsilon, at delta ${budgets[0]?.delta})`,
		...(isExact ? [`                (not counted: this job's results are ${EXACT_TEXT})`] : []),
	];
}

/** With a rare class, two models of the same accuracy can be far apart. */
function skillLines(federated: Outcome["privateModel"], pooled: Quality): string[] {
	if (federated.auc === undefined || pooled.auc === undefined) return [];
	const figures = ({ auc, loss }: Partial<Quality>) => `${auc!.toFixed(3)}, log loss ${loss!.toFixed(3)}`;
	return [`  AUC           ${figures(federated)} federated; ${figures(pooled)} pooled`];
}

/** Prints the outcome as a short text, or as the final JSON object. */
export function saySummary(outcome: Outcome, seconds: number, reporter: Reporter, isApp = false): void {
	const { problems, models, privateModel, pooledModel, budgets, perRound } = outcome;
	const { ownModels } = outcome;
	const isPrivate = budgets.some(({ epsilonSpent }) => epsilonSpent > 0);
	const lines = [
		"",
		"Summary",
		...(ownModels === undefined
			? [
					`  model         ${outcome.parameters} parameters, hash ${models[0]?.hash.slice(0, 16)} at ${models.length} nodes`,
				]
			: [
					`  models        ${outcome.parameters} parameters each, separate models at ${models.length} nodes, at most ${percent(ownModels.relativeDistance)} apart`,
					`  accuracies    ${ownModels.accuracies.map(percent).join(", ")}`,
				]),
		...(pooledModel === undefined
			? reportedLines(privateModel, isPrivate)
			: [
					...skillLines(privateModel, pooledModel),
					`  accuracy      ${percent(privateModel.accuracy ?? 0)} federated ${isPrivate ? "with" : "without"} differential privacy; ${percent(pooledModel.accuracy)} on the pooled records without privacy`,
					"                (on a test set that no organization had)",
				]),
		...(isApp ? [`  privacy       secure aggregation; the results are ${EXACT_TEXT}`] : budgetLines(budgets)),
		`  first round   ${outcome.secondsToFirstRound.toFixed(1)} s after the start`,
		`  each round    ${perRound.seconds.toFixed(2)} s; a participant sends ${bytesText(perRound.bytesSent)} and receives ${bytesText(perRound.bytesReceived)}`,
		`                (the raw parameters would be ${bytesText(perRound.naiveBytes)})`,
		...(perRound.cpuSeconds === undefined
			? []
			: [`                ${perRound.cpuSeconds.toFixed(2)} CPU seconds per participant`]),
		...outcome.incidents.takeovers.map(
			({ killed, successor, round }) =>
				`  takeover      ${killed} was killed as coordinator, ${successor} finished round ${round}`,
		),
		...(outcome.incidents.returned.length === 0
			? []
			: [`  rejoined      ${[...new Set(outcome.incidents.returned)].join(", ")}`]),
		"",
	];
	for (const line of lines) reporter.text(line);
	const held = problems.length === 0;
	reporter.say(
		"summary",
		held
			? `All checks passed (${seconds.toFixed(0)} s).`
			: `These checks failed:\n${problems.map((problem) => `  - ${problem}`).join("\n")}`,
		{ ok: held, seconds, ...outcome },
		held ? "good" : "bad",
	);
}
