/** The automatic optimizer in rounds as nodes run them, with dropouts and restarts. */
import { describe, expect, it } from "vitest";
import { decodeGlobalState, encodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { digitsJob, digitsSites, TestFederation, WHO } from "../federation.ts";

const training = { optimizer: "automatic", rounds: 36, serverLearningRate: 1, expectedBatch: undefined };

describe("the automatic optimizer", () => {
	it.each([{ epsilon: 8 }, { mechanism: "none" }])(
		"learns with %o although every other sum loses a participant",
		{ tags: ["slow"], timeout: 60_000 },
		async (privacy) => {
			const sites = digitsSites(5);
			const who = { ...WHO, largestSize: 360 };
			const federation = await TestFederation.create(digitsJob({ training, privacy }), sites, who);
			for (let round = 0; round < training.rounds; round++) {
				const lost = round % 2 === 0 ? [round % 5] : [];
				const present = [0, 1, 2, 3, 4].filter((site) => !lost.includes(site));
				await federation.round(present, lost);
				federation.state = decodeGlobalState(
					encodeGlobalState(federation.state),
					federation.plan.parameterCount,
				);
			}
			expect(await federation.accuracyOn(sites)).toBeGreaterThan(0.8);
			await federation.dispose();
		},
	);
});
