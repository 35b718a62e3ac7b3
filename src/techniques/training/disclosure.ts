/** The disclosure statement of a job that trains a network. */

import {
	aggregated,
	assuming,
	DECLARED_SIZE,
	EXACT,
	OWN_COUNT,
	PARTICIPANTS,
	PUBLIC_SIZE,
	protectionOf,
	type StatedPrivacy,
	statementOf,
	summedOver,
} from "../../jobs/commonDisclosures.ts";
import type { Audience, DisclosedItem, Disclosure } from "../../jobs/disclosure.ts";
import type { Feature } from "../../jobs/featureStatus.ts";
import { reportsLosses, type SelectionChoice } from "../../jobs/keys/selectionChoice.ts";
import { MAX_RANKED_CLASSES } from "../../learning/measures/quality/qualityTally.ts";
import { qualityShapeOf } from "./evaluation/finalEvaluation.ts";
import { namedMetricsOf } from "./evaluation/namedMetrics.ts";
import { cellsOf, isAdditive } from "./job/additiveChoice.ts";
import { isAutomatic, MEASURING_ROUNDS } from "./job/automaticChoice.ts";
import { bufferCount } from "./job/bufferChoice.ts";
import type { ResolvedJobSpec } from "./job/jobSpec.ts";
import { isForApp, type Loop, loopGuarantee, loopOf } from "./job/loopChoice.ts";
import { mayNarrow } from "./job/narrowChoice.ts";
import { clipsExamples, personBounds } from "./job/privacyChoice.ts";
import { appendsSums, usesAllRecords } from "./job/statisticsChoice.ts";
import { followsDeclaredSizes } from "./plan/declaredBatch.ts";
import { weighsAlike } from "./robustness/robustnessChoice.ts";

const NEIGHBORS: Audience = {
	kind: "role",
	role: "your neighbors in the gossip graph, and all participants through their models",
};
/** A trainer's statistics can reveal more than a gradient, and the node cannot verify what they are. */
const APPENDED =
	"the statistics that the trainer computes in each round (for a GLM in R: counts of used, incomplete and clamped records, column moments, score, deviance and the information matrix, which holds all two-way counts and, without noise, the values of a record that alone has a level)";

const ADDITIVE =
	"the number of sampled records or persons, histograms of the numeric columns and of a numeric label, the means and covariances of the model's terms, and gradients with their clipping counts, also for interactions and for calibration";
const SURVIVAL =
	"histograms of the times, and the events, censored records, residuals and their weights in each interval of time";
const CELLS =
	"counts of the buckets into which codes are hashed, and sums of residuals and their weights for each frequent bucket and for each cell of a table of two columns";

function measured(spec: ResolvedJobSpec): string {
	if (isAdditive(spec)) {
		const isSurvival = spec.data.description.label.kind === "survival";
		const parts = [
			ADDITIVE,
			...(isSurvival ? [SURVIVAL] : []),
			...(cellsOf(spec) === undefined ? [] : [CELLS]),
		];
		return `the sums of each round (${parts.join("; ")})`;
	}
	const isExact = spec.privacy.mechanism === "none";
	const calibration = spec.training.calibration
		? "; in a classifier's last rounds, the sums that calibrate it"
		: "";
	const statistics = isExact
		? "the columns' means, mean absolute deviations and covariances, which hold all two-way shares and the values of a record that alone has a level"
		: "the number of sampled records or persons, and the columns' means, mean absolute deviations and covariances";
	const later = isExact ? "" : "; later, for a numeric label, also the bounded training loss";
	return `the update of each round (in the first ${MEASURING_ROUNDS}: ${statistics}${later}${calibration})`;
}

export function trainingDisclosure(spec: ResolvedJobSpec): Disclosure {
	const { privacy, selection, training } = spec;
	const gossiped = `your model${bufferCount(spec) > 0 ? ", with its buffers," : ""} after each round of local training`;
	const released =
		training.schedule === "gossip"
			? [individual(privacy, "own_contribution", gossiped, NEIGHBORS)]
			: [
					...contributionItems(spec),
					...aggregateItems(spec),
					...narrowItems(spec),
					...lossReports(privacy, selection),
				];
	const conditions = conditionsOf(spec);
	const statement = statementOf(
		[
			...released.map((item) => assuming(item, ...conditions)),
			// With noise, a diverged update is replaced by zeros instead.
			privacy.mechanism === "none" && {
				id: "divergence",
				what: "whether your local training fails in a round",
				to: PARTICIPANTS,
				protection: EXACT,
				assumes: [],
			},
			...errorItems(spec),
			...trialItems(spec),
			...personalItems(spec).map((item) => assuming(item, ...conditions)),
			followsDeclaredSizes(spec) ? DECLARED_SIZE : PUBLIC_SIZE,
		],
		featuresOf(spec),
	);
	return {
		...statement,
		overseers: { personal_model: ["admin"], local_metrics: ["admin", "privacy_officer"] },
	};
}

function errorItems({ model, privacy }: ResolvedJobSpec): DisclosedItem[] {
	if (model.kind !== "trainer" || model.errorReports !== true) return [];
	const what =
		"if your trainer fails in this job, the type of its error and the files and lines of the job's code at which it arose, without its message; a record can decide these";
	return [individual(privacy, "trainer_error", what)];
}

/** A trainer tries its model on records when it attaches (node/trainers/requirements.ts). */
function trialItems(spec: ResolvedJobSpec): DisclosedItem[] {
	const { model, privacy } = spec;
	if (model.kind !== "trainer" || privacy.mechanism !== "none" || isForApp(spec)) return [];
	const what =
		"which of the model's buffers change when your trainer tries a few records, and whether it then mixes records: the job lists the submitter's buffers, and your node refuses the job if yours do not fit it";
	return [individual(privacy, "learned_buffers", what)];
}

/** Whether a personal model consists of local layers that only the job's charged, noisy steps train. */
export function hasNoisedLayers({ privacy, personalization }: ResolvedJobSpec): boolean {
	const method = personalization?.method;
	return privacy.mechanism === "site_gaussian" && (method === "fedper" || method === "fedbn");
}

/** Data scientists get a personal model only if it is protected as well as the rest of the job. */
function personalItems(spec: ResolvedJobSpec): DisclosedItem[] {
	const { privacy, personalization } = spec;
	if (personalization === undefined || (privacy.mechanism !== "none" && !hasNoisedLayers(spec))) return [];
	const what =
		personalization.method === "clustered"
			? "which of the global models your organization chose"
			: "your organization's personal model";
	return [individual(privacy, "personal_model", what, { kind: "own_data_scientists" })];
}

/** The losses that participants report for a selection strategy. Each adds all the noise to its own. */
export function lossReports(privacy: StatedPrivacy, selection: SelectionChoice | undefined): DisclosedItem[] {
	if (!reportsLosses(selection)) return [];
	const what = "your own held-out loss in each round that you contribute to";
	return [individual(privacy, "reported_loss", what)];
}

/** What the test set metrics of a job without noise also reveal (evaluation/uncappedEvaluation.ts). */
const UNCAPPED =
	"; no record's value is capped, so an extreme one can stand out; these sums are added in pieces, whose totals depend on how the sums are split among the participants; also the number of participants at which a metric is missing or not finite and, for the final model, the sums of the values' squares";

/** Names what the quality tally of a final evaluation reveals beyond loss and accuracy. Empty if the job has none. */
export function describeTally(spec: Parameters<typeof qualityShapeOf>[0]): string {
	const quality = qualityShapeOf(spec);
	if (quality === undefined) return "";

	const isExact = spec.privacy.mechanism === "none";
	if (quality.survival !== undefined) return describeSurvivalTally(isExact);
	const singles = isExact ? ", in which a bin with one record reveals its label and prediction" : "";
	return `; for the final model, also ${tallyText(quality.classes)}${singles}`;
}

function describeSurvivalTally(isExact: boolean): string {
	const singles = isExact
		? ", in which a bin with one record reveals whether it had the event, about when, and about which score it has"
		: "";
	return `; for the final model, also counts of events and of censored records by time and by the model's score, counts of hashed event times, and the sum of the predicted risks${singles}`;
}

function namedText({ training }: ResolvedJobSpec): string {
	if (namedMetricsOf(training).length === 0) return "";
	return `; for the final model, also the sums of the trainer's own metrics ${metricList(training)}`;
}

function metricList(training: ResolvedJobSpec["training"]): string {
	const text = (bound: number) => (Math.abs(bound) < 1e6 ? bound : bound.toExponential());
	return namedMetricsOf(training)
		.map(({ name, low, high }) => `${name} (${text(low)} to ${text(high)})`)
		.join(", ");
}

/** Names the sections of a quality tally. @param classes 0 for a regression */
function tallyText(classes: number): string {
	if (classes === 0)
		return "histograms of the errors and their signs, of the labels and of the model's gain over a constant";
	const histograms = [
		classes <= MAX_RANKED_CLASSES && "of the predicted probabilities by true class",
		classes > 2 && "of the model's confidence among right and among wrong predictions",
	];
	return `the count of each class, and histograms ${histograms.filter(Boolean).join(" and ")}`;
}

/** An item that is attributed to one organization, so that secure aggregation does not protect it. */
function individual(privacy: StatedPrivacy, id: string, what: string, to = PARTICIPANTS): DisclosedItem {
	return { id, what, to, protection: protectionOf(privacy), assumes: [] };
}

/**
 * Lists what the robustness mode reveals about each update (protocols/aggregation/inputValidation/README.md).
 */
function contributionItems({ privacy, robustness }: ResolvedJobSpec): DisclosedItem[] {
	// The only mode with distributed noise is a norm bound that hides lengths, and its failures are charged to delta.
	if (privacy.mechanism === "distributed_gaussian") return [];
	const norm = aggregated(
		"update_norm",
		"the L2 norm of your update in each round, as one of 8 classes",
		privacy,
	);
	const projections = (count: number) =>
		aggregated(
			"update_projections",
			`${count} linear projections of your update in each attempt at a round, which over many rounds can determine it`,
			privacy,
		);
	switch (robustness?.mode) {
		case "norm_bound":
			return [norm];
		case "reputation":
			return [norm, projections(17)];
		// Only stored jobs have this mode.
		case "strict": {
			const what = "the length of your update and its angle to every other update, to within a few percent";
			return [norm, projections(16), aggregated("update_distances", what, privacy)];
		}
		case "secret_sharing": {
			const what =
				"for each coordinate, whether a majority of the updates reaches each of 12 thresholds, opened in four steps and even if the round then fails; a participant that votes inconsistently learns this of values next to the median too";
			return robustness.rule === "coordinate_median" ? [aggregated("median_digits", what, privacy)] : [];
		}
		case "clear":
			return [individual(privacy, "own_contribution", "your whole update in each round")];
		default:
			return [];
	}
}

/** With noise, the rounded shares reveal no more than their exact sum would (release/narrow/README.md). */
function narrowItems(spec: ResolvedJobSpec): DisclosedItem[] {
	if (spec.privacy.mechanism !== "none" || !mayNarrow(spec)) return [];
	const exact = `any buffers${loopOf(spec) === undefined ? "" : ", the tensors of fewer than 16,384 values"}`;
	const what = `in rounds with a narrow ring, the metrics, the weights, ${exact} and checksums of the update, ${summedOver(spec.aggregation)} in pieces of a few bits, whose totals depend on how the sums are split among the participants; also the number of participants whose update is far out of the ring's range`;
	return [aggregated("narrow_sums", what, spec.privacy)];
}

/** How an app's replies state their weight. */
const APP_WEIGHTS = { flower: "num-examples", flare: "NUM_STEPS_CURRENT_ROUND" } as const;

const SERVER_STEPS =
	"; also the mean and the spread of the models that the app's server code computes at the participants, the mean of the numbers that it keeps between rounds, and at how many of them it has stopped, all of which can depend on its own evaluation there";

function loopItems(spec: ResolvedJobSpec, loop: Loop): DisclosedItem[] {
	const { privacy, aggregation, training } = spec;
	const summed = summedOver(aggregation);
	const buffers = bufferCount(spec) > 0 ? ", with its buffers," : "";
	const update = `the global model${buffers} and the update of each round, ${summed}; a participant can subtract its own part; ${loopGuarantee(loop)}`;
	const named = metricList(training);
	if (loop === "epoch") {
		const units = spec.data.description.person === undefined ? "records" : "persons";
		const own = named === "" ? "" : `, and the sums of the trainer's own metrics ${named}`;
		const metrics = `in each round, the loss, accuracy and number of held-out ${units}${own}, ${summed}${OWN_COUNT}${UNCAPPED}`;
		return [
			aggregated("aggregate", update, privacy),
			aggregated("held_out_metrics", metrics, privacy),
			aggregated("record_count", `the number of training ${units}, ${summed}${OWN_COUNT}`, privacy),
		];
	}

	const weight = APP_WEIGHTS[loop];
	const metrics = `the app's metrics ${named} in each round, weighted by ${weight} and ${summed}; if only one of them reports a metric, that organization's exact value and ${weight} are revealed${UNCAPPED}`;
	const counts = `the ${weight} that the app reports for training and for each metric, ${summed}${OWN_COUNT}`;
	const steps = training.serverStep === undefined ? "" : SERVER_STEPS;
	return [
		aggregated("aggregate", update + steps, privacy),
		...(named === "" ? [] : [aggregated("held_out_metrics", metrics, privacy)]),
		aggregated("record_count", counts, privacy),
	];
}

function aggregateItems(spec: ResolvedJobSpec): DisclosedItem[] {
	const loop = loopOf(spec);
	if (loop !== undefined) return loopItems(spec, loop);

	const { privacy, robustness, aggregation, compression, personalization, training } = spec;
	const isExact = privacy.mechanism === "none";
	const summed = summedOver(aggregation);
	// Quantized jobs sum each metric in limbs, and the sums of the limbs reveal more than their total.
	const figures = isExact && compression?.bits !== undefined ? `${summed} in pieces of a few bits` : summed;
	// MPC opens the sums of the metrics' words without reducing them.
	const carries =
		isExact && robustness?.mode === "secret_sharing" ? "; and how often these sums carry beyond 32 bits" : "";
	const isWeighted =
		!weighsAlike(spec) || (robustness?.mode === "norm_bound" && robustness.largestWeight !== undefined);
	const ownCount = isExact ? OWN_COUNT : "";
	const heldOut = personBounds(privacy) ? "persons, each with the mean over their rows" : "records";
	const perModel = personalization?.method === "clustered" ? " that chose each model" : "";
	const steps = training.algorithm === "fednova" ? " and of local steps" : "";
	return [
		aggregated(
			"aggregate",
			`the global model and ${updateText(spec)}${buffersText(spec)}${recordsText(spec)}`,
			privacy,
		),
		...(usesAllRecords(spec)
			? []
			: [
					aggregated(
						"held_out_metrics",
						`the ${spec.data.time === undefined ? "loss, accuracy and " : ""}number of held-out ${heldOut}, ${figures}${ownCount}${describeTally(spec)}${namedText(spec)}${carries}${isExact ? UNCAPPED : ""}`,
						privacy,
					),
				]),
		...(isExact && isWeighted
			? [
					aggregated(
						"record_count",
						`the number of ${usesAllRecords(spec) ? "" : "training "}records${steps}, ${figures}${perModel}${ownCount}`,
						privacy,
					),
				]
			: []),
	];
}

/** Describes what a round reveals about the participants' combined updates. */
function updateText(spec: ResolvedJobSpec): string {
	const { privacy, robustness, aggregation, personalization } = spec;
	if (robustness?.mode === "secret_sharing" || robustness?.mode === "clear")
		return `the ${robustness.rule.replaceAll("_", " ")} of each round's updates`;
	const isExact = privacy.mechanism === "none";
	// Only stored jobs have this mode.
	const summed =
		robustness?.mode === "bucketed"
			? `summed over each bucket of about ${robustness.bucketSize} participants`
			: summedOver(aggregation);
	const perModel =
		personalization?.method === "clustered"
			? ` that chose each model${isExact ? ", which is your own update if you are the only one" : ""}`
			: "";
	const update = appendsSums(spec)
		? APPENDED
		: isAutomatic(spec)
			? measured(spec)
			: "the update of each round";
	return `${update}, ${summed}${perModel}${isExact ? "; a participant can subtract its own part" : ""}`;
}

function buffersText(spec: ResolvedJobSpec): string {
	if (bufferCount(spec) === 0) return "";
	return `; also the model's buffers in each round, such as the means and variances of a layer's inputs, with their weights, ${summedOver(spec.aggregation)} in pieces of a few bits`;
}

function recordsText(spec: ResolvedJobSpec): string {
	if (!usesAllRecords(spec)) return "";
	const charged = spec.privacy.mechanism === "none" ? "" : ", and both parts of the budget are charged";
	return `; all records are used, including the held-out ones${charged}`;
}

function conditionsOf(spec: ResolvedJobSpec): (string | false)[] {
	const { privacy, model, personalization, robustness, training } = spec;
	const isExact = privacy.mechanism === "none";
	const isTrainer = model.kind === "trainer";
	const clips = clipsExamples(privacy);
	const hasRule = robustness?.mode === "clear" || robustness?.mode === "secret_sharing";
	return [
		isExact &&
			!hasRule &&
			training.schedule !== "gossip" &&
			"no participant that steers the model so that later sums expose records: a corrupt coordinator can add a vector of its choice to a sum",
		isTrainer && "trainer code that sends nothing elsewhere",
		isTrainer && clips && "trainer code that computes and clips each record's gradient separately",
		isTrainer &&
			clips &&
			"no record that decides whether your trainer passes the tests of its clipping, because participants see a refusal",
		clips &&
			namedText(spec) !== "" &&
			"trainer code that computes and bounds each record's metrics separately",
		isTrainer &&
			!isExact &&
			"no record that crashes or stalls a trainer, because participants see which rounds you miss",
		model.start !== undefined &&
			(isExact
				? "a starting model that was not crafted to single out records"
				: "a starting model that was not trained on these records, or was charged for separately"),
		personalization !== undefined &&
			!isExact &&
			!hasNoisedLayers(spec) &&
			`${personalization.method === "clustered" ? "choices of a cluster" : "personal models"} that stay at their organization: only its administrators can use them, and epsilon does not cover them`,
	];
}

function featuresOf(spec: ResolvedJobSpec): (Feature | false)[] {
	const { privacy, robustness, training, model } = spec;
	return [
		training.schedule === "gossip" && "gossip",
		robustness?.mode === "norm_bound" && "normBound",
		robustness?.mode === "reputation" && "reputation",
		robustness?.mode === "secret_sharing" && "sharedRobustness",
		robustness?.mode === "bucketed" && "bucketed",
		robustness?.mode === "strict" && "strict",
		privacy.mechanism === "distributed_gaussian" && privacy.correlation !== "none" && "correlatedNoise",
		isAutomatic(spec) && "automaticOptimizer",
		model.kind === "trainer" && "trainers",
	];
}
