import { expect, it } from "vitest";
import { createReporter } from "../../testnet/reporter.ts";
import { saySummary } from "../../testnet/summary.ts";

function summary(epsilonSpent: number, exactResults: number): string {
	const written: string[] = [];
	const quality = { accuracy: 0.9, loss: 0.3, auc: 0.75 };
	const outcome = {
		problems: [],
		models: [{ organization: "A", hash: "ab", rounds: 1 }],
		parameters: 10,
		privateModel: quality,
		pooledModel: { ...quality, auc: 0.95 },
		budgets: [
			{
				organization: "A",
				epsilonSpent,
				epsilonLeft: 10 - epsilonSpent,
				epsilon: 10,
				delta: 1e-5,
				exactResults,
			},
		],
		perRound: { bytesSent: 1, bytesReceived: 1, naiveBytes: 40, cpuSeconds: undefined, seconds: 1 },
		secondsToFirstRound: 1,
		incidents: { takeovers: [], returned: ["B", "C", "B"] },
	};
	saySummary(outcome as never, 1, createReporter(false, { write: (text) => written.push(text) }));
	return written.join("");
}

it("does not call a training without noise private, or free", () => {
	const text = summary(0, 1);
	expect(text).not.toContain("with differential privacy");
	expect(text).toMatch(/budget left.*not counted: .*exact, no differential privacy/s);
});

it("calls a training with noise private", () => {
	expect(summary(4, 0)).toContain("federated with differential privacy");
	expect(summary(4, 0)).not.toContain("exact");
});

it("tells apart two models of the same accuracy", () => {
	expect(summary(4, 0)).toContain("0.750, log loss 0.300 federated; 0.950, log loss 0.300 pooled");
});

it("names a member that rejoined twice only once", () => {
	expect(summary(4, 0)).toMatch(/rejoined +B, C\n/);
});
