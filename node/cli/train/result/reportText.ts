/** Formats the result of `althing train` for a terminal. */
import { describeTotal } from "../../../../src/learning/formats/modelCost.ts";
import { TOO_NOISY } from "../../../../src/techniques/training/evaluation/metricText.ts";
import { intervalNote, qualityRows } from "../../../../src/techniques/training/evaluation/qualityText.ts";
import { isTreeJob } from "../../../../src/techniques/trees/job/treeKinds.ts";
import { bytesText, figure, printable, shortId, table } from "../../common/text.ts";
import { qualityTable } from "../../jobs/roundsText.ts";
import type { Trained } from "./trainedModel.ts";

type PrivatelyTrained = Trained & Required<Pick<Trained, "totalEpsilon" | "jobEpsilon" | "delta">>;

export function reportText(trained: Trained): string {
	const { files, job, warnings } = trained;
	return [
		`${files.map((file) => `${file.path}  ${bytesText(file.sizeBytes)}`).join("\n")}`,
		"",
		...settingsLines(trained),
		...qualityLines(trained),
		...warnings.map((warning) => `warning: ${printable(warning)}`),
		"",
		...(isPrivate(trained)
			? costLines(trained)
			: [
					"The model was trained without differential privacy, and can reveal individual records. No privacy budget was spent.",
				]),
		`Predict with \`althing model predict ${shortId(job)} FILE\`, after \`althing start\` if the node is not running.`,
		...(isPrivate(trained) ? auditLines(trained) : []),
		`To compare it with your own model, run \`althing model evaluate ${shortId(job)} --against own\`. This uses no privacy budget.`,
	].join("\n");
}

function isPrivate(trained: Trained): trained is PrivatelyTrained {
	return trained.totalEpsilon !== undefined;
}

function costLines(trained: PrivatelyTrained): string[] {
	const { epsilon, delta, budget, dataset, unit } = trained;
	const { description, size } = epsilon;
	const training = trained.jobEpsilonSpent ?? trained.jobEpsilon;
	const costs = [
		...(description === 0 ? [] : [["schema", figure(description)]]),
		...(size === 0 ? [] : [[`counting ${unit}s`, figure(size)]]),
		["training", figure(training)],
		description + size === 0
			? ["total, at most", figure(training)]
			: ["total, composed", figure(trained.totalEpsilon)],
	];
	return [
		table(["PRIVACY COST", "EPSILON"], costs, ""),
		"",
		`At delta ${delta}${unit === "person" ? ", per person" : ""}. Dataset ${dataset} has spent ${figure(budget.spent)} of its budget of ${figure(budget.limit)} at delta ${budget.delta}.`,
		...loweredLines(trained),
		...(budget.unit === "mixed"
			? ["That total includes charges per record, so it is not a guarantee per person."]
			: []),
		...earlierLines(trained),
		`Not protected: ${trained.cost.notProtected.join("; ")}.`,
	];
}

/** The table has what this command spent. A model costs more if it also contains an earlier release. */
function earlierLines({ cost, epsilon, totalEpsilon }: PrivatelyTrained): string[] {
	const isAlone = epsilon.description + epsilon.size === 0;
	const exceedsTable = isAlone
		? cost.parts.length > 1
		: cost.epsilon === undefined || cost.epsilon > totalEpsilon;
	if (!exceedsTable) return [];
	return [
		`The model also contains earlier releases, which its card lists. Its total: ${describeTotal(cost)}.`,
	];
}

function auditLines({ job, model }: Trained): string[] {
	if (isTreeJob({ technique: "federated_learning", model })) return [];
	return [
		`With the node running, test the privacy claim with \`althing privacy audit ${shortId(job)}\`, which costs no budget.`,
	];
}

function loweredLines({ epsilon: { training }, jobEpsilon }: PrivatelyTrained): string[] {
	if (jobEpsilon >= training) return [];
	return [
		`The training got epsilon ${figure(jobEpsilon)} instead of ${figure(training)}, so that the budget is charged at most ${figure(training)}. The ledger, which adds up all jobs, accounts less tightly than the model card.`,
	];
}

function settingsLines(trained: Trained): string[] {
	const { model, participants, unit, rowsPerPerson, sitesPerPerson, cohort } = trained;
	const lines = [
		model && `model: ${model.kind}`,
		`plan: ${shortId(trained.planHash)}`,
		participants && `participants: ${participants.join(", ")}`,
		...(cohort?.facts ?? []).map(({ label, value }) => `${label}: ${value}`),
		cohort?.size !== undefined && `size, with noise: ${cohort.size} ${unit}s`,
		rowsPerPerson !== undefined &&
			`unit of privacy: person; a round uses at most ${rowsPerPerson} of a person's rows, and metrics count each person once`,
		sitesPerPerson !== undefined &&
			`assumed: no person has rows at more than ${sitesPerPerson} of the participants (--sites-per-person)`,
	].flatMap((line) => (line ? printable(line) : []));
	return [...lines, ""];
}

function qualityLines(trained: Trained): string[] {
	const { tooNoisy, unit, label } = trained;
	if (tooNoisy)
		return [`On the test set, with noise: ${TOO_NOISY}; more ${unit}s or a larger epsilon would help.`];
	const rows = qualityRows(trained, label);
	if (rows.length === 0) return ["The model was not evaluated."];
	return [qualityTable(rows), "", intervalNote(trained, { hasNoise: isPrivate(trained), unit })];
}
