/** Which stored metrics of a round and of a personal model the RPC shows. */
import { describe, expect, it } from "vitest";
import type { RoundView } from "#node/api/jobs/jobs.ts";
import { modelDetail } from "#node/api/jobs/models.ts";
import { evaluationView } from "#node/models/evaluationView.ts";
import { viewPersonalMetrics } from "#node/models/networks/personal.ts";
import { selectStoredMetrics, selectStoredRound } from "#node/models/storedMetrics.ts";

describe("stored metrics", { tags: ["core"] }, () => {
	const job = {
		model: { kind: "trainer" },
		data: {
			description: {
				features: { scale: "unit" },
				label: { kind: "number", column: "cost", bounds: [0, 100] },
			},
		},
		privacy: { mechanism: "none" },
		training: { metrics: { deviance: [0, 5] } },
	};
	const place = { round: 3, epsilonSpent: 0 } as RoundView;

	it.each([
		["a loss below the cap", job, { loss: 1, error: 9 }, { evaluationLoss: 1, meanError: 9, lossCap: 8 }],
		["a capped loss and no score", job, { loss: 7.9, error: 100 }, { lossCap: 8, lossAtCap: true }],
		[
			"an earlier selection",
			job,
			{ loss: 1, error: 100, lossCap: 8 },
			{ evaluationLoss: 1, meanError: 100, lossCap: 8 },
		],
		["uncapped sums", { ...job, edition: 5 }, { loss: 90, error: 99 }, { evaluationLoss: 90, meanError: 99 }],
	])("are shown alike for a round and a model with %s", (_, spec, metrics, shown) => {
		const stored = { spec, earlierVersion: "0.5.0" };
		expect(evaluationView(selectStoredMetrics(stored, metrics))).toEqual(shown);
		expect(selectStoredRound(stored, { ...place, ...evaluationView(metrics) })).toEqual({
			...place,
			...shown,
		});
	});

	it("lose a named metric that lies on its bound", () => {
		const round = { ...place, evaluationLoss: 1, namedMetrics: [{ name: "deviance", value: 5 }] };
		const shown = { ...place, evaluationLoss: 1, lossCap: 8, notMeasured: ["deviance"] };
		expect(selectStoredRound({ spec: job, earlierVersion: "0.4.0" }, round)).toEqual(shown);
	});

	it("are not taken for capped ones in a job of this release, whatever its submitter has signed", () => {
		const round = { ...place, evaluationLoss: 90, meanError: 99 };
		expect(selectStoredRound({ spec: job }, round)).toEqual(round);
	});
});

describe("a personal model's metrics", { tags: ["core"] }, () => {
	it("keep the released fields if all were measured", () => {
		const personal = { loss: 0.1, accuracy: 0, error: 4 };
		expect(viewPersonalMetrics({ records: 9, personal })).toEqual({
			records: 9,
			personal,
			measured: { personal: { loss: 0.1, error: 4 } },
		});
	});

	it.each([{ loss: 0.1 }, { accuracy: 0.9 }, { loss: -2, accuracy: 0.9 }])(
		"are only in `measured` if they are %o",
		(personal) => {
			const view = { id: "a-personal", ...viewPersonalMetrics({ personal, common: personal }) };
			expect(modelDetail.shape.personal.parse(view)).toEqual({
				id: "a-personal",
				measured: { personal, common: personal },
			});
		},
	);
});
