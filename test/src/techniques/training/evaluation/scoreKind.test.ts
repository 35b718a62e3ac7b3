import { expect, it } from "vitest";
import { keepOnlyAccuracy, measuresQuality } from "#src/techniques/training/evaluation/scoreKind.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { modelFor } from "#src/techniques/training/job/modelChoice.ts";

it.each(["hits", "graded"])("keeps a score of the kind %s without a label", (scoreKind) => {
	const answer = { lossSum: 2, correct: 3, scoreKind };
	expect(keepOnlyAccuracy(answer)).toEqual(answer);
});

it.each(["errors", undefined])("does not report a score of the kind %s as an accuracy", (scoreKind) => {
	const kept = keepOnlyAccuracy({ lossSum: 2, correct: 3, correctSquares: 2, scoreKind });
	expect(kept).toEqual({ lossSum: 2, correct: 0, correctSquares: 0, scoreKind: "none" });
	expect(measuresQuality("errors", true)).toBe(true);
});

it("needs no label for a trainer", () => {
	const hash = "0".repeat(64);
	const spec = resolveJobSpec(
		checkJobSpec({
			name: "notes",
			technique: "federated_learning",
			data: { set: "notes", description: { name: "notes", features: { heldBy: "trainer" } } },
			model: { kind: "trainer", name: "notes", code: hash, base: hash, start: hash, layout: [["w", [2]]] },
			training: { algorithm: "fedavg", rounds: 1 },
			privacy: { mechanism: "none" },
		}),
	);
	expect(modelFor(spec.model, spec.data.description, "notes").task).toBe("multiclass");
});
