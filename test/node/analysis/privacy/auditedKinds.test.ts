import { expect, it } from "vitest";
import { checkNetworkJob } from "#node/analysis/networkJob.ts";

it("says what to use instead of a canary audit of a study", () => {
	expect(() => checkNetworkJob({ technique: "study", revision: 4 }, "audit")).toThrow(
		/technique is study.*budget audit/,
	);
});
