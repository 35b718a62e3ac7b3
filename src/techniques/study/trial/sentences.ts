/** The sentences in which approvers read the trial's findings. They are for display only, and you may reword them. */
import { listText } from "#src/jobs/results/methods.ts";
import { analysisTitle, oneLine } from "../job/analysisText.ts";
import type { AnalysisName, FindingFacts, PartName, UnitCount, ValueName } from "./facts.ts";

/** Every finding repeats a condition, which may list thousands of values. The job's details have all of it. */
const MAX_QUOTED_CHARACTERS = 100;
const MAX_NAMED = 4;

/**
 * Describes a finding that stands for several similar ones.
 * @param concerned the analyses of all those findings. The text lists the ones that it has not named yet
 * @param total the units of all those findings, if the first one does not count them all
 */
export function describeFinding(
	facts: FindingFacts,
	concerned: readonly AnalysisName[],
	total: UnitCount | undefined,
): string {
	const named = new Set<string>();
	const sentence = writeSentence(facts, (analysis) => {
		const text = describeAnalysis(analysis);
		named.add(text);
		return text;
	});
	const others = [...new Set(concerned.map(describeAnalysis)).difference(named)];
	return [
		sentence,
		...(others.length > 0
			? [`This also concerns ${listSome(others.slice(0, MAX_NAMED), others.length)}.`]
			: []),
		...(total ? [`Together with similar sums, this singles out ${describeUnits(total)}.`] : []),
	].join(" ");
}

function writeSentence(facts: FindingFacts, describe: typeof describeAnalysis): string {
	const part = (name: PartName) => describePart(name, describe);
	const value = (name: ValueName) => describeValue(name, describe);
	const units = describeUnits(facts.units);

	switch (facts.code) {
		case "small_set":
			return `The sums of ${part(facts.part)} cover only ${units}.`;
		case "near_sets": {
			const { one, other, group, chosen } = facts;
			const relation = group?.level === 1 ? "with" : "without";
			const second = group ? `the group ${relation} ${value(group.value)}` : part(other);
			const which = chosen === facts.units.count ? "and" : `${chosen} of them`;
			return `The rows of ${part(one)} and of ${second} differ by ${units}, ${which} not because of missing values. Possible causes include a condition in \`where\` and a category that the schema does not list.`;
		}
		case "near_jobs":
			return `The rows of ${part(facts.one)} and of ${part(facts.other)} differ by ${units} because of missing values. If the other organizations have few such records too, comparing the two results reveals those records' values. The submitter can avoid that by selecting the same rows in both.`;
		case "overlapping_sets":
			return `Adding and subtracting the sums of ${listText(facts.parts.map(part))} could single out ${units}, because they cover overlapping sets of rows.`;
		case "near_copy": {
			const relation = facts.isOpposite ? "are opposite for all but" : "differ for only";
			const sentence = `The values of ${value(facts.one)} and of ${value(facts.other)} ${relation} ${units}.`;
			if (facts.one.name !== facts.other.name)
				return `${sentence} Subtracting the results can reveal how many they are, and their other values.`;
			return `${sentence} Jobs and analyses can read the same column differently, for example by clamping its values to bounds.`;
		}
		case "near_constant":
			return `The value of ${value(facts.value)} is the same for all but ${units}.`;
		case "split_merge": {
			const other = `${quote(facts.other.name)} in ${describe(facts.other.analysis)}`;
			return `Levels of \`${facts.column}\` may be merged by ${value(facts.merged)}, and ${other} can separate them. The difference covers only ${units}.`;
		}
		case "spread_scenarios": {
			const names = listSome(facts.parts.slice(0, MAX_NAMED).map(part), facts.parts.length);
			return `Taken together, the ${facts.estimates} standardized estimates of ${names} may single out ${units} with an extreme prediction. One analysis with all these scenarios and times would guard against that.`;
		}
		case "high_leverage": {
			const { values, threshold, crowded } = facts;
			const names = listSome(values.slice(-MAX_NAMED).map(value), values.length);
			const sentence = `The values of ${names} single out ${units}, whose leverage is above ${threshold}.`;
			if (crowded === undefined) return sentence;
			return `${sentence} The analysis has only ${describeUnits(crowded)}, and other terms could single out any of them in the same way, so all count as singled out.`;
		}
		case "within_group": {
			const sentence = writeSentence(facts.finding, describe);
			return `Within a group of ${listText(facts.group.map(quote))}, ${sentence[0]!.toLowerCase()}${sentence.slice(1)}`;
		}
	}
}

/** Returns a phrase such as "2 of your records". */
export function describeUnits({ count, hasPersons }: UnitCount): string {
	return `${count} of your ${hasPersons ? "persons" : "records"}`;
}

export function describeValue({ name, analysis }: ValueName, describe = describeAnalysis): string {
	return `\`${name}\` in ${describe(analysis)}`;
}

export function describePart({ subject, analysis }: PartName, describe = describeAnalysis): string {
	if (subject === undefined) return describe(analysis);
	const set = "column" in subject ? `\`${subject.column}\`` : `the ${subject.table} table`;
	return `${set} in ${describe(analysis)}`;
}

/** Returns a phrase such as "analysis 2 (glm, where `los <= 45`)". */
export function describeAnalysis({ job, entry, conditions, onePerPerson }: AnalysisName): string {
	const selection = [
		...(conditions.length > 0 ? [`where ${listText(conditions.map(quote))}`] : []),
		...Object.entries(onePerPerson ?? {}).map(
			([end, column]) => `each person's ${end} row by ${quote(column)}`,
		),
	];
	if (entry === undefined) return [job, ...selection].join(" ");
	const title = analysisTitle(entry, entry.index, selection);
	return job === undefined ? title : `${title} of ${job}`;
}

function quote(text: string): string {
	const characters = [...oneLine(text)];
	const rest = characters.length > MAX_QUOTED_CHARACTERS ? " [shortened]" : "";
	return `\`${characters.slice(0, MAX_QUOTED_CHARACTERS).join("")}\`${rest}`;
}

function listSome(names: readonly string[], total: number): string {
	return listText(total > names.length ? [...names, `${total - names.length} more`] : names);
}
