/** What a model predicts, and which columns a file needs for it. */
import type { DatasetSchema } from "#src/data/schema.ts";
import type { ResultOf } from "../../rpc/types.ts";

export type Model = ResultOf<"model.show">;
export type Task = ResultOf<"model.validate">["task"];

const TASKS: Readonly<Record<string, Task>> = {
	class: "classification",
	number: "regression",
	survival: "survival",
};

/** Returns the name by which calls find this model. */
export function getModelName(model: Pick<Model, "analysis" | "id" | "job">): string {
	return model.analysis ? model.id : model.job;
}

/** Returns undefined if the node cannot make the model's predictions, because a trainer holds its records. */
export function findTask(model: Model): Task | undefined {
	const schema = model.records as DatasetSchema | undefined;
	if (schema === undefined || "heldBy" in schema.features || model.architecture.kind === "trainer")
		return undefined;
	return model.task ?? TASKS[schema.label.kind];
}

/** Returns the columns of the dataset that the model was trained on, or none if they have no names. */
export function listColumns(model: Model): string[] {
	const schema = model.records as DatasetSchema;
	const { features } = schema.derivation?.from ?? schema;
	return "columns" in features ? features.columns.map(({ name }) => name) : [];
}

/** A model that the node can apply to records. */
export interface Usable {
	readonly model: Model;
	readonly task: Task;
	/** The name of the dataset that it was trained on, once that is known. */
	readonly dataset: string | undefined;
	/** Whether that dataset is read through a mapping. */
	readonly isMapped: boolean;
}
