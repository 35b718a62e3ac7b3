/** The text of a finding in release 0.4.0. Nobody reads it any more, but stored approvals hold its digest. */
import type { AnalysisName, FindingFacts, PartName, UnitCount, ValueName } from "../facts.ts";

const MAX_QUOTED_CHARACTERS = 100;
const MAX_NAMED_VALUES = 4;

/** Returns undefined for a code that release 0.4.0 did not have. */
export function writeReleasedText(facts: FindingFacts): string | undefined {
	const units = writeUnits(facts.units);
	switch (facts.code) {
		case "small_set":
			return `The sums of ${writePart(facts.part)} cover only ${units}.`;
		case "near_sets": {
			const { one, other, group, chosen } = facts;
			const relation = group?.level === 1 ? "with" : "without";
			const second = group ? `the group ${relation} ${writeValue(group.value)}` : writePart(other);
			const which = chosen === facts.units.count ? "and" : `${chosen} of them`;
			return `The rows of ${writePart(one)} and of ${second} differ by ${units}, ${which} not because of missing values.`;
		}
		case "overlapping_sets":
			return `Adding and subtracting the rows of ${writeList(facts.parts.map(writePart))} leaves ${units}.`;
		case "near_copy":
			return `The values of ${writeValue(facts.one)} and of ${writeValue(facts.other)} differ for only ${units}.`;
		case "near_constant":
			return `The value of ${writeValue(facts.value)} is the same for all but ${units}.`;
		case "high_leverage": {
			const { values, threshold, crowded } = facts;
			const more = values.length > MAX_NAMED_VALUES ? [`${values.length - MAX_NAMED_VALUES} more`] : [];
			const names = writeList([...values.slice(-MAX_NAMED_VALUES).map(writeValue), ...more]);
			const text = `The values of ${names} single out ${units}, whose leverage is above ${threshold}.`;
			if (crowded === undefined) return text;
			return `${text} The analysis has only ${writeUnits(crowded)}, and other terms can do the same to any of them, so all count as singled out.`;
		}
		default:
			return undefined;
	}
}

function writeUnits({ count, hasPersons }: UnitCount): string {
	return `${count} of your ${hasPersons ? "persons" : "records"}`;
}

function writeValue({ name, analysis }: ValueName): string {
	return `\`${name}\` in ${writeAnalysis(analysis)}`;
}

function writePart({ subject, analysis }: PartName): string {
	if (subject === undefined) return writeAnalysis(analysis);
	const set = "column" in subject ? `\`${subject.column}\`` : `the ${subject.table} table`;
	return `${set} in ${writeAnalysis(analysis)}`;
}

function writeAnalysis({ job, entry, conditions, onePerPerson }: AnalysisName): string {
	const selection = [
		...(conditions.length > 0 ? [`where ${writeList(conditions.map(quote))}`] : []),
		...Object.entries(onePerPerson ?? {}).map(
			([end, column]) => `each person's ${end} row by ${quote(column)}`,
		),
	];
	if (entry === undefined) return [job, ...selection].join(" ");
	const title = `analysis ${entry.index + 1} (${[entry.name ?? entry.kind, ...selection].join(", ")})`;
	return job === undefined ? title : `${title} of ${job}`;
}

function quote(text: string): string {
	const characters = [...text.replace(/\s+/g, " ").replace(/[\p{Cc}\p{Bidi_Control}]/gu, "\uFFFD")];
	const rest = characters.length > MAX_QUOTED_CHARACTERS ? " [shortened]" : "";
	return `\`${characters.slice(0, MAX_QUOTED_CHARACTERS).join("")}\`${rest}`;
}

function writeList(items: readonly string[]): string {
	return items.length < 2 ? items.join("") : `${items.slice(0, -1).join(", ")} and ${items.at(-1)}`;
}
