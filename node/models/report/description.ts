/** All that a model's card or report is written from. Each family of models supplies one. */
import type { Figure } from "#src/charts/figure.ts";
import type { ModelCard } from "#src/learning/formats/modelCard.ts";
import type { Task } from "#src/learning/model.ts";
import type { Part } from "./parts.ts";

export interface ModelDescription {
	readonly card: ModelCard<{ readonly task: Task }>;
	/** The name and the value of the row that describes the model's structure. */
	readonly structure: readonly [string, string];
	/** Sentences on how the fitted model computes a prediction. */
	readonly computation?: readonly string[];
	/** What was fitted, such as each column's effect or the coefficients. It starts with its own heading. */
	readonly fitted?: readonly Part[];
	/** For a report, the figures of each column's effect. */
	readonly effects?: readonly Figure[];
}

export function findTask({ card }: ModelDescription) {
	return card.task ?? card.model.task;
}

export function isClassifier(description: ModelDescription): boolean {
	const task = findTask(description);
	return task === "binary" || task === "multiclass";
}
