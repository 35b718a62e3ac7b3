/** A session whose node gives canned answers. */
import { createOutput } from "#node/cli/common/output.ts";
import type { Session } from "#node/cli/common/session.ts";
import type { RpcClient } from "#node/rpc/client.ts";

/** @param answers by method. `printed` collects both output streams. */
export function stubSession(answers: Readonly<Record<string, (params: never) => unknown>>) {
	const printed: string[] = [];
	const stream = { write: (text: string) => printed.push(text) };
	const call = async (method: string, params: never) => answers[method]!(params);
	const session: Session = {
		out: createOutput(false, { stdout: stream, stderr: stream }),
		dataDirectory: "/nonexistent",
		isLocal: false,
		url: undefined,
		client: async () => ({ call }) as unknown as RpcClient,
	};
	return { session, printed };
}
