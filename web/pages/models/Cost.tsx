/** The privacy cost of all that a model contains. */
import { capitalized } from "#src/jobs/results/presentation.ts";
import { formatEpsilon, listCostFacts } from "#src/learning/formats/modelCost.ts";
import type { ModelCost } from "#src/learning/formats/modelCostSchema.ts";
import { type StatedUnit, unitText } from "#src/privacy/budget/unitText.ts";
import { Facts, Section, Stat } from "../../components/index.ts";
import { formatNumber } from "../../format.ts";

/** The total, as a headline value. */
export function CostStat({ model }: { readonly model: StatedUnit & { readonly cost: ModelCost } }) {
	const { epsilon } = model.cost;
	return (
		<Stat
			label="Epsilon spent"
			value={formatNumber(epsilon)}
			detail={epsilon === undefined ? formatEpsilon(model.cost) : unitText(model)}
		/>
	);
}

/** The total with its parts, and what is not protected. A model without noise has none. */
export function Cost({ cost }: { readonly cost: ModelCost | undefined }) {
	if (cost?.counted === undefined) return null;
	const facts = listCostFacts(cost).map(([label, value]) => [capitalized(label), value]);
	return (
		<Section title="Privacy cost of the model">
			<Facts facts={Object.fromEntries(facts)} />
		</Section>
	);
}
