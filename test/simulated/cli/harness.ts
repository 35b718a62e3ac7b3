/** The real RPC server over fake services, on the machine of the commands that name no data directory. */
import { runOn } from "#test/machines.ts";
import { type Harness, startHarness } from "#test/node/rpc/harness.ts";

const DEFAULT_DIRECTORY = "/nonexistent/.althing";

export function runOnServer<Result>(work: () => Promise<Result>): Promise<Result> {
	return runOn(DEFAULT_DIRECTORY, work);
}

export async function startSimulatedHarness(options?: Parameters<typeof startHarness>[0]): Promise<Harness> {
	const harness = await runOnServer(() => startHarness(options));
	return {
		...harness,
		token: (role) => runOnServer(() => harness.token(role)),
		stop: () => runOnServer(harness.stop),
	};
}
