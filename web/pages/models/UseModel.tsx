/** The tabs that evaluate a model and apply it. Both stay mounted, so that a switch keeps their forms and results. */
import { useState } from "preact/hooks";
import type { SplineAnswer } from "#src/techniques/boostedSplines/validation/answer.ts";
import { labelIn } from "#src/techniques/training/evaluation/qualityText.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import { Evaluate } from "./Evaluate.tsx";
import type { Evaluation } from "./evaluation.ts";
import { Predict } from "./Predict.tsx";
import { Result } from "./Result.tsx";
import { type Basis, Threshold, ThresholdField } from "./Threshold.tsx";
import type { Model, Task } from "./task.ts";

/** Returns the tabs that the role gets for a model, by the value of `?tab=`. */
export function listUses(task: Task | undefined): Record<string, string> {
	if (task === undefined || !(may("upload.validate") || may("model.validate"))) return {};
	const isClassifier = task === "classification";
	if (may("upload.predict"))
		return { evaluate: "Evaluate", apply: isClassifier ? "Threshold and predictions" : "Predictions" };
	return { evaluate: "Evaluate", ...(isClassifier && { apply: "Threshold" }) };
}

export function UseModel(props: { readonly model: Model; readonly task: Task; readonly tab: string }) {
	const { model, task, tab } = props;
	const [evaluation, setEvaluation] = useState<Evaluation | undefined>(undefined);
	const [thresholdText, setThresholdText] = useState("");
	const job = useQuery("job.show", { job: model.job }, { on: ["job.state"], job: model.job }).data;
	const dataset = useQuery("data.show", job?.dataset === undefined ? undefined : { name: job.dataset });
	const usable = { model, task, dataset: job?.dataset, isMapped: dataset.data?.mapped ?? false };

	const basis: Basis | undefined = evaluation
		? {
				...evaluation,
				remeasure: async (thresholds) => setEvaluation(await evaluation.remeasure(thresholds)),
			}
		: describeTestSet(model, job?.answer);
	return (
		<>
			<div class="model-uses" hidden={tab !== "evaluate"}>
				<div class="stack">
					<Evaluate {...usable} onEvaluated={setEvaluation} />
					{evaluation && <Result evaluation={evaluation} name={model.name} />}
				</div>
			</div>
			<div class="model-uses" hidden={tab !== "apply"}>
				<div class="stack">
					{task === "classification" && (
						<Threshold basis={basis} text={thresholdText} onChange={setThresholdText} />
					)}
					{may("upload.predict") && (
						<Predict {...usable} thresholdText={thresholdText}>
							<ThresholdField text={thresholdText} onChange={setThresholdText} />
						</Predict>
					)}
				</div>
			</div>
		</>
	);
}

/** Returns the figures of the training's own test, if it measured thresholds. */
function describeTestSet(model: Model, answer: unknown): Basis | undefined {
	const { thresholds, cost, architecture } = model;
	const names = labelIn(model)?.classes ?? [];
	const positiveClass = names.length === 2 ? names[1] : undefined;
	const source = "the training’s test set";
	const weights = model.countsPersons ? "persons" : undefined;
	if (architecture.kind !== "boosted_splines") {
		const isNoised = cost.status !== "not_private";
		return (
			thresholds && {
				source,
				performance: { positiveClass, thresholds, decisionCurve: thresholds, isNoised, weights },
			}
		);
	}

	const { test, weights: stated } = (answer ?? {}) as Partial<SplineAnswer>;
	if (test === undefined || "refused" in test) return undefined;
	const classes = test.classes?.map((one, at) => ({ ...one, name: names[at] }));
	// The model itself was fitted to all records.
	return {
		source: `${source}, using a second model that was trained without those records`,
		performance: { ...test, positiveClass, classes, weights: stated ?? weights },
	};
}
