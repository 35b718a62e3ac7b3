/** Takes the place of node/lifecycle/selfTests.ts, whose tests would otherwise run at every start and observation. */
import { failingSelfTests as runSelfTests } from "#node/lifecycle/selfTests.ts";

const failing = runSelfTests();

export function failingSelfTests(): string[] {
	return [...failing];
}

export function requireSelfTests(): void {
	if (failing.length > 0) throw new Error(`These self-tests fail: ${failing.join(", ")}`);
}
