/** Describes each mismatch to the operator of the file. */
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { nameConversion } from "./conversionName.ts";
import type { Finding, Range } from "./findings.ts";
import { describeCoarseRange } from "./ranges.ts";
import { percent, quoted } from "./warningText.ts";

const MAX_LISTED = 20;

/**
 * @param isTarget whether the model predicts the column
 * @param unused the file's columns that the mapping does not read
 * @param owner what expects the columns
 */
export function describeFinding(
	finding: Finding,
	isTarget: boolean,
	{ label, features }: DatasetSchema,
	unused: readonly string[],
	owner: "job" | "schema" = "job",
): string {
	const { column, fileColumn = column, status, values = [], share = 0, choices, conversion } = finding;
	const [name, ownName] = [quoted([column]), quoted([fileColumn])];
	const offer = choices && quoted(choices, MAX_LISTED);
	const others = offer || unused.length === 0 ? "" : ` Its unused columns are ${quoted(unused, MAX_LISTED)}.`;
	switch (finding.code) {
		case "renamed_column":
			return `Your column ${ownName} corresponds to the ${owner}'s ${name}.`;
		case "absent_column":
			return `The file lacks ${name}, which counts as missing${offer ? ` unless it is your ${offer}` : ""}.${others}`;
		case "missing_column":
			return `The file lacks the column ${name}, which the ${owner} requires.${offer ? ` It may be your ${offer}.` : others}`;
		case "other_spelling": {
			const pairs = finding.translations!.map(({ from, to }) => `${quoted([from])} means ${quoted([to])}`);
			return `In ${ownName}, ${pairs.join(", ")}.`;
		}
		case "other_unit": {
			if (conversion === undefined)
				return `The name of your column ${ownName} states a unit, but the ${owner} states none for ${name}. Find out which unit it expects. Choose a conversion, or none if the units are the same.`;
			const verb = status === "question" ? "may need" : "needs";
			return `Column ${ownName} ${verb} the conversion ${nameConversion(conversion)}.${compareRanges(finding)}`;
		}
		case "other_range": {
			const applied = conversion ? `, even after the conversion ${nameConversion(conversion)}` : "";
			return `Column ${ownName} has an unexpected range${applied}.${compareRanges(finding)} If its unit differs, give it a \`factor\` in the mapping.`;
		}
		case "empty_label":
			return `Column ${ownName} is the label that the model predicts, but it is missing in every record.`;
		case "unknown_values":
			if (offer && !isTarget && !finding.countsAsMissing)
				return `In ${ownName}, the ${owner} does not list ${quoted(values)} (${percent(share)}). It may be a different category, or another spelling of ${choices!.length > 1 ? "one of " : ""}${offer}.`;
			if (offer)
				return `In ${ownName}, the meaning of ${quoted(values)} (${percent(share)}) is not clear. The choices are ${offer}.${finding.countsAsMissing ? " If you decline them, such cells count as missing." : ""}`;
			if (!isTarget && columnsOf(features).some((one) => one.name === column && "codes" in one))
				return `In ${ownName}, ${percent(share)} of the cells hold categories that the ${owner} does not name, such as ${quoted(values)}. They need no change, because the default model learns from them too. Translate them under \`values\` in the mapping only if they are other spellings of ${quoted(finding.expected!, MAX_LISTED)}.`;
			return `Column ${ownName} should hold one of ${quoted(finding.expected!, MAX_LISTED)}, but ${percent(share)} of its cells do not, such as ${quoted(values)}. ${describeEffect(finding, isTarget, label)}`;
		case "unreadable_cells":
			return `In column ${ownName}, ${percent(share)} of the cells do not have the type that the ${owner} expects, such as ${quoted(values)}. ${describeEffect(finding, isTarget, label)}`;
	}
}

function describeEffect(
	{ status, code, column }: Finding,
	isTarget: boolean,
	label: DatasetSchema["label"],
): string {
	if (status === "blocking")
		return "Translate them under `values` in the mapping, or list them under `missingValues` to leave those records out.";
	if (label.kind === "class" && label.column === column && label.otherwise !== undefined)
		return `They count as ${quoted([label.otherwise])}.`;
	if (isTarget) return "The training leaves those records out.";
	return code === "unreadable_cells"
		? "They count as missing."
		: "If those values stand for expected categories, translate them under `values` in the mapping.";
}

function compareRanges({ range, expectedRange }: Finding): string {
	if (range === undefined || expectedRange === undefined) return "";
	return ` Most of its values are ${describeRange(range)}, and the expected ones are ${describeCoarseRange(expectedRange)}.`;
}

function describeRange({ low, high }: Range): string {
	return [low, high].map((value) => Number(value.toPrecision(2))).join(" to ");
}
