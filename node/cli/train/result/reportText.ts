/** Formats the result of `althing train` for a terminal. */

import { describeTotal } from "#src/learning/formats/modelCost.ts";
import { TOO_NOISY } from "#src/techniques/training/evaluation/metricText.ts";
import { intervalNote, qualityRows } from "#src/techniques/training/evaluation/qualityText.ts";
import { isTreeJob } from "#src/techniques/trees/job/treeKinds.ts";
import { formatCommand } from "../../common/commandLine.ts";
import { bytesText, figure, printable, shortId } from "../../common/text.ts";
import { resultText } from "../../jobs/resultText.ts";
import { qualityTable } from "../../jobs/roundsText.ts";
import type { Trained } from "./trainedModel.ts";

type PrivatelyTrained = Trained & Required<Pick<Trained, "totalEpsilon">>;

export function reportText(trained: Trained): string {
	const { files, job, warnings } = trained;
	return [
		`${files.map((file) => `${file.path}  ${bytesText(file.sizeBytes)}`).join("\n")}`,
		"",
		...settingsLines(trained),
		...qualityLines(trained),
		...formatLeftOutLines(trained),
		...warnings.map((warning) => `warning: ${printable(warning)}`),
		"",
		...(isPrivate(trained)
			? formatCostLines(trained)
			: [
					"The model was trained without differential privacy, and can reveal individual records. No privacy budget was spent.",
				]),
		`Predict with \`${formatCommand(["model", "predict", shortId(job), "FILE"])}\`, after \`${formatCommand(["start"])}\` if the node is not running.`,
		...formatNextSteps(trained),
	].join("\n");
}

function formatNextSteps(trained: Trained): string[] {
	const id = shortId(trained.job);
	if (trained.budget === undefined)
		return [`For its tables and figures, run \`${formatCommand(["job", "report", id])}\`.`];
	return [
		...(isPrivate(trained) ? auditLines(trained) : []),
		trained.label?.kind === "survival"
			? `For its exact concordance on your test records, run \`${formatCommand(["model", "evaluate", id])}\`. This uses no privacy budget.`
			: `To compare it with your own model, run \`${formatCommand(["model", "evaluate", id, "--against", "own"])}\`. This uses no privacy budget.`,
	];
}

function isPrivate(trained: Trained): trained is PrivatelyTrained {
	return trained.totalEpsilon !== undefined;
}

function formatCostLines(trained: PrivatelyTrained): string[] {
	const { cost, epsilon, totalEpsilon, budget, dataset, unit } = trained;
	// The training's part is the whole `--epsilon` if nothing precedes it.
	const exceedsCommand = (cost.epsilon ?? 0) > Math.max(totalEpsilon, epsilon.training);
	return [
		`Privacy: ${describeTotal(cost)}${unit === "person" ? ", per person" : ""}. The model card has the breakdown.`,
		...(exceedsCommand
			? ["That is more than --epsilon, because the model also depends on results that were released earlier."]
			: []),
		budget === undefined
			? `Each participant has charged the training to its own budget for dataset ${dataset}.`
			: `Dataset ${dataset} has spent ${figure(budget.spent)} of its budget of ${figure(budget.limit)} at delta ${budget.delta}.`,
		...(budget?.unit === "mixed"
			? ["That total includes charges per record, so it is not a guarantee per person."]
			: []),
		`Not protected: ${printable(cost.notProtected.join("; "))}.`,
	];
}

function auditLines({ job, model, label }: Trained): string[] {
	if (isTreeJob({ technique: "federated_learning", model }) || label?.kind === "survival") return [];
	return [
		`With the node running, test the privacy claim with \`${formatCommand(["privacy", "audit", shortId(job)])}\`, which costs no budget.`,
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

/** The first section is that of the test set, which the table of metrics has shown. */
function formatLeftOutLines({ performanceSections = [] }: Trained): string[] {
	const sections = performanceSections.slice(1);
	return sections.length === 0 ? [] : ["", resultText({ sections }, { colors: { bold: String } })];
}

function qualityLines(trained: Trained): string[] {
	const { tooNoisy, unit, label } = trained;
	if (tooNoisy)
		return [`On the test set, with noise: ${TOO_NOISY}; more ${unit}s or a larger epsilon would help.`];
	const rows = qualityRows(trained, label);
	const why = trained.performanceSections?.[0]?.summary ?? [];
	if (rows.length === 0) return [["The model was not evaluated.", ...why].join(" ")];
	return [qualityTable(rows), "", intervalNote(trained, { hasNoise: isPrivate(trained), unit, label })];
}
