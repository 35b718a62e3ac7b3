import { expect, it } from "vitest";
import { sha256 } from "#crypto/primitives/hash.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import { parametersHash } from "#src/learning/model.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import {
	decodeGlobalState,
	encodeGlobalState,
	initialState,
} from "#src/techniques/training/release/globalState.ts";
import { trainingWorkerTasks } from "#src/techniques/training/workerTasks.ts";
import { digitsJob } from "../federation.ts";

it.each([true, false])("a large state comes with its hashes (in place: %s)", async (ownsState) => {
	const spec = digitsJob({
		model: { kind: "multilayer_perceptron", hidden: [300] },
		privacy: { mechanism: "none" },
	});
	const plan = planTraining(spec, { participants: 3, corruption: 0, minimumSurvivors: 3 });
	const before = encodeGlobalState(initialState(spec, plan, "job", new Uint8Array(32)));
	const hashBefore = sha256(before);
	const task = {
		round: 0,
		state: before,
		ownsState,
		sum: new Uint32Array(plan.length).fill(2 ** 20),
		survivors: 3,
	};

	const { state, hashes } = (await trainingWorkerTasks(new JobCache(0)).apply({ spec, plan } as never, task))
		.result;
	const { parameters } = decodeGlobalState(state, plan.parameterCount);
	expect(hashes).toEqual({ state: sha256(state), model: parametersHash(plan.model, parameters) });
	expect(hashes?.state).not.toEqual(hashBefore);
});
