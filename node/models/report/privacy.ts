/** The sections on what a model's training cost in privacy, and on what it revealed. */
import { EXACT_TEXT } from "#src/audit/statedDisclosure.ts";
import type { ModelCardFacts } from "#src/learning/formats/modelCard.ts";
import { describePart, describeTotal } from "#src/learning/formats/modelCost.ts";
import type { ModelCost } from "#src/learning/formats/modelCostSchema.ts";
import { createHeading, type Part } from "./parts.ts";

const PARTS_NOTE =
	"The privacy accountant composes these components, so the total is usually less than the sum of their epsilons. For a model trained with `althing train`, the total is the limit that was chosen or approved for all components together. An organization may have spent less, for example because only the proposing organization spends budget on statistics of its own file beforehand.";

export function writePrivacy(card: ModelCardFacts): Part[] {
	const validations = (card.reporting?.evaluations ?? []).flatMap(({ title, protection }) =>
		protection === undefined ? [] : [`${title}. ${protection}`],
	);
	const training = [writeGuarantee(card), ...(card.cost ? writeCost(card.cost) : [])];
	if (validations.length === 0) return training;
	return [
		createHeading("Training"),
		...training,
		createHeading("Federated validations"),
		{ kind: "list", items: validations },
	];
}

function writeGuarantee({ privacy, cost }: ModelCardFacts): Part {
	if (privacy.length === 0 && cost?.counted !== undefined) return `Total: ${describeTotal(cost)}.`;
	if (privacy.length === 0) return `This model has no privacy guarantee (${EXACT_TEXT}).`;
	return {
		kind: "table",
		columns: ["Protected data", "Privacy unit", "Epsilon", "Delta", "Accountant"],
		widths: [25, 20, 10, 10, 35],
		rows: privacy.map(({ subject, unit, epsilon, delta, accountant }) => [
			subject,
			unit,
			epsilon.toPrecision(4),
			delta.toExponential(2),
			accountant,
		]),
	};
}

function writeCost(cost: ModelCost): Part[] {
	const parts: Part[] = [
		"The following computations on the records went into the model:",
		{
			kind: "table",
			columns: ["Component", "Privacy cost"],
			widths: [1, 1],
			rows: cost.parts.map(describePart),
		},
		...(cost.status === "known" ? [PARTS_NOTE] : []),
	];
	// A training's limit can be above the epsilon of its only job.
	const hasBreakdown = cost.parts.length > 1 || (cost.parts[0]?.epsilon ?? 0) < (cost.epsilon ?? 0);
	return [...(hasBreakdown ? parts : []), "Not protected:", { kind: "list", items: cost.notProtected }];
}

export function writeDisclosure({ disclosure, cost }: ModelCardFacts): Part[] {
	if (disclosure === undefined) return [];
	const { items, status, statusReason } = disclosure;
	return [
		...(cost?.status === "known" && cost.parts.length > 1
			? [
					`The epsilon in this table covers only the training job. The model's total privacy cost is ${describeTotal(cost)}.`,
				]
			: []),
		{
			kind: "table",
			columns: ["Information", "Revealed to", "Protection", "Assumptions"],
			widths: [44, 16, 18, 22],
			rows: items.map(({ what, to, protectionText, assumes }) => [
				what,
				to,
				protectionText,
				assumes.join("; ") || "none",
			]),
		},
		`Status: ${status}. ${statusReason ?? ""}`.trimEnd(),
	];
}
