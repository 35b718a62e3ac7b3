/** The rounds of a Flower job at three sites, without a network. */

import { addWide } from "#crypto/masking/wideRing.ts";
import { checkJobSpec, type ResolvedJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import type { AppRequest } from "#src/techniques/training/local/appMessages.ts";
import { appLoop } from "#src/techniques/training/ownLoop/localLoops.ts";
import type { LoopReply } from "#src/techniques/training/ownLoop/loopMetrics.ts";
import { applyLoopRound, loopContribution } from "#src/techniques/training/ownLoop/loopRound.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import {
	decodeGlobalState,
	encodeGlobalState,
	initialState,
} from "#src/techniques/training/release/globalState.ts";

const HASH = "ab".repeat(32);

/** A job for three parameters. */
export function flowerJob(sections: object = {}): ResolvedJobSpec {
	const label = { kind: "class", column: "outcome", classes: ["home", "stays"] };
	const description = { name: "app-v1", label, features: { heldBy: "trainer" } };
	const flower = { runConfig: {}, trainConfig: { lr: 0.5 }, evaluateConfig: {} };
	return resolveJobSpec(
		checkJobSpec({
			name: "app",
			data: { set: "app", description },
			model: {
				kind: "trainer",
				name: "app",
				code: HASH,
				base: HASH,
				start: HASH,
				layout: [["w", [3]]],
				flower,
			},
			training: { algorithm: "fedavg", rounds: 2 },
			privacy: { mechanism: "none" },
			robustness: { mode: "none" },
			...sections,
		}),
	);
}

export async function runFlowerJob(
	spec: ResolvedJobSpec,
	reply: (site: number, request: AppRequest, parameters: Float32Array) => LoopReply,
	tamper: (round: number, sum: Uint32Array) => void = () => {},
) {
	const plan = planTraining(spec, { participants: 3, corruption: 0, minimumSurvivors: 3 });
	let state = initialState(spec, plan, "job", new Uint8Array(32), new Float32Array(3));
	const metrics = [];
	for (let round = 0; round < spec.training.rounds; round++) {
		const [sum, ...others] = await Promise.all(
			[0, 1, 2].map((site) =>
				loopContribution(
					{ spec, plan },
					round,
					state.parameters,
					appLoop(spec, async (...asked) => reply(site, ...asked), state.server),
				),
			),
		);
		for (const vector of others) addWide(sum!, vector);
		tamper(round, sum!);
		const applied = applyLoopRound({ spec, plan }, state, { round, sum: sum! });
		metrics.push(applied.metrics);
		state = decodeGlobalState(encodeGlobalState(applied.state), 3);
		if (applied.finished) break;
	}
	return { parameters: state.parameters, best: state.best, server: state.server, metrics };
}
