/** Arranges the subgroups' effects for their table and their forest plot. */
import type { Coefficient } from "../contract/answer.ts";
import { type Context, labelOf, levelLabel } from "../presentation/context.ts";
import { createEffectFormat, effectName } from "../presentation/fitSection.ts";
import { pText } from "../presentation/numbers.ts";
import { cellText } from "../presentation/smallCells.ts";
import { termLabeler, termRows } from "../presentation/termRows.ts";
import type { ComparedFit, LevelCount } from "./result.ts";

interface SubgroupRow {
	readonly label: string;
	/** Present for a subgroup. The first row is for all records, and any other is a heading. */
	readonly counts?: LevelCount;
	/** Such as `5/20 vs 13/61`: the counts at the effect's level and at its reference. Absent if one is hidden. */
	readonly armsText?: string | undefined;
	readonly coefficient?: Coefficient | undefined;
	readonly effectText: string;
	readonly pText: string;
}

export interface SubgroupView {
	readonly title: string;
	/** The heading of `armsText`. Absent unless a row has that. */
	readonly armsTitle: string | undefined;
	readonly rows: readonly SubgroupRow[];
}

/** Returns one view for each coefficient of the effect. */
export function listSubgroupViews(fit: ComparedFit, context: Context): SubgroupView[] {
	if (fit.subgroups === undefined) return [];
	const { effect, by } = fit.subgroups;
	const own = termRows(fit, context).filter((row) => row.term === effect);
	const [heading, reference] = ["factor", "reference"].map(
		(kind) => own.find((row) => row.kind === kind)?.label,
	);
	const labelTerm = termLabeler(fit, context);

	return own.flatMap((row) => {
		if (!("coefficient" in row)) return [];
		const overall = row.coefficient;
		const select = (all: readonly Coefficient[]) => all.find(({ term }) => term === overall.term);
		const format = createEffectFormat([
			overall,
			...by.flatMap(({ levels }) => levels.flatMap((one) => select(one.coefficients) ?? [])),
		]);

		const rows = by.flatMap(({ term, column, levels, interaction }): SubgroupRow[] => [
			{
				label: column === undefined ? labelTerm(term) : labelOf(column, context),
				effectText: "",
				pText: pText(interaction?.pValue),
			},
			...levels.map(({ coefficients, arms, ...counts }) => {
				const coefficient = select(coefficients)!;
				const label = levelLabel(column ?? term, counts.level, context);
				return {
					label,
					counts,
					armsText: describeArms(arms, row.level),
					coefficient,
					effectText: format(coefficient),
					pText: "",
				};
			}),
		]);
		const subject = heading === undefined ? row.label : `${heading}, ${row.label} versus ${reference}`;
		return {
			title: `${effectName(fit)}s by subgroup: ${subject}`,
			armsTitle: rows.some(({ armsText }) => armsText)
				? `${rows.some(({ counts }) => counts && "events" in counts) ? "Events/records" : "Records"} by arm`
				: undefined,
			rows: [{ label: "All records", coefficient: overall, effectText: format(overall), pText: "" }, ...rows],
		};
	});
}

function describeArms(arms: readonly LevelCount[] = [], level: string | undefined): string | undefined {
	const pair = [arms.find((one) => one.level === level), arms[0]];
	const cells = pair.map((one) =>
		one ? [...(one.events === undefined ? [] : [one.events]), one.records] : [null],
	);
	if (pair[0] === pair[1] || cells.flat().includes(null)) return undefined;
	return cells.map((counts) => counts.map(cellText).join("/")).join(" vs ");
}
