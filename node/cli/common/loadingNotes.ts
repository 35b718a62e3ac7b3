/** Says why a command takes long, while a trainer's code loads its records. */
import { STARTING_METHODS } from "../../api/jobs/slowStarts.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { Output } from "./output.ts";
import { printable } from "./text.ts";

/** Shorter starts are not mentioned. */
const INTERVAL_MS = 5000;

/** Returns a client that notes on stderr each trainer that is loading while a call may be waiting for it. */
export function withLoadingNotes(client: RpcClient, out: Pick<Output, "note">): RpcClient {
	const noted = new Set<string>();

	async function noteLoading(signal: AbortSignal): Promise<void> {
		// The call itself reports a node that does not answer.
		const listed = await client.call("trainer.list", {}, { signal }).catch(() => undefined);
		for (const { name, loadingSince } of listed?.trainers ?? []) {
			if (loadingSince === undefined || noted.has(name) || signal.aborted) continue;
			noted.add(name);
			out.note(
				printable(`The code of trainer ${name} is loading. Loading continues if you interrupt this command.`),
			);
		}
	}

	return {
		...client,
		async call(method, params, options) {
			if (!STARTING_METHODS.has(method) && method !== "data.add") return client.call(method, params, options);

			const over = new AbortController();
			const timer = setInterval(() => void noteLoading(over.signal), INTERVAL_MS);
			try {
				return await client.call(method, params, options);
			} finally {
				clearInterval(timer);
				over.abort();
			}
		},
	};
}
