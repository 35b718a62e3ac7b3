/** Describes a network for its card. */
import type { ModelCard } from "#src/learning/formats/modelCard.ts";
import { outputUnits } from "#src/learning/model.ts";
import type { ModelDescription } from "../report/description.ts";

export function describeNetwork(card: ModelCard): ModelDescription {
	const fitted = [{ kind: "markdown" as const, lines: card.explanation ?? [] }];
	const { tensors, layers, inputs } = card.model;
	if (tensors !== undefined) return { card, structure: ["Tensors", `${tensors.length}`], fitted };

	const names = layers.map((layer) => {
		if (layer.kind === "dense") return `dense ${layer.units}${layer.useBias ? "" : " (no bias)"}`;
		return layer.kind === "activation" ? layer.function : layer.kind;
	});
	// Two classes may be stored as a softmax of two outputs.
	const isBinary = outputUnits(card.model) === 2;
	return {
		card: isBinary ? { ...card, model: { task: "binary" } } : card,
		structure:
			card.modelKind === "additive"
				? [
						"Stored as",
						"a neural network that computes the additive model, and has far more parameters than the additive model itself",
					]
				: ["Layers", [`${inputs} inputs`, ...names].join(", ")],
		fitted,
	};
}
