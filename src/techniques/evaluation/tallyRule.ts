/** What one record or person adds to the tally of a federated evaluation. */
import { MAX_ROWS_PER_PERSON } from "../../jobs/keys/personLimits.ts";
import { Tally, type TallyShape } from "../../learning/measures/tally.ts";
import { type CellRule, VALUE_STEPS } from "../../privacy/kernel/cells.ts";
import { type DescribedColumns, groupReader, outerGroupCodes } from "./groups.ts";
import type { EvaluationRequest } from "./request.ts";

/** A participant's part in a federated evaluation. */
export interface TallyQuery extends EvaluationRequest {
	readonly shape: TallyShape;
	/** The participant's index among those reported individually, or -1. */
	readonly site: number;
	/** If the unit of privacy is the person, the maximum number of rows in a person's mean. */
	readonly rowsPerPerson?: number | undefined;
	/** Terms are rounded down to multiples of this many steps; 1 by default, which is exact up to 2^31 records. */
	readonly grain?: number;
}

/** `reference` has a second model's outputs. Groups are read from `codes` and `labelCodes`, which are not clamped. */
type Field = "outputs" | "reference" | "labels" | "codes" | "labelCodes";

export function tallyRule(question: TallyQuery, set: DescribedColumns): CellRule<Field> {
	const { shape, by, site, models, rowsPerPerson, grain = 1 } = question;
	const tally = new Tally(shape, VALUE_STEPS / grain);
	const isPerson = (rowsPerPerson ?? set.description.person) !== undefined;
	const inGroups = by && outerGroupCodes(by, set);
	return {
		layout: tally.layout(rowsPerPerson ?? (isPerson ? MAX_ROWS_PER_PERSON : 1)),
		landmarks: inGroups && { codes: inGroups, labelCodes: inGroups },
		open(unit, add) {
			const { outputs, labels, codes, labelCodes } = unit;
			const predictions = { classes: shape.classes, outputs, labels };
			const reference = models.length > 1 ? { ...predictions, outputs: unit.reference } : undefined;
			const groupOf =
				by && groupReader(by, set, { features: codes, labels: labelCodes, rows: labels.length });
			const groups = new Int32Array(labels.length).fill(-1);
			const addUnit = tally.openUnit({ predictions, reference, groups, site }, add, isPerson);
			if (groupOf === undefined) return addUnit;

			return (rows) => {
				for (let row = 0; row < groups.length; row++) groups[row] = row < rows ? groupOf(row) : -1;
				addUnit(rows);
			};
		},
	};
}
