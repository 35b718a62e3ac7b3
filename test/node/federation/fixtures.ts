/** A node's federation service, in this process. */
import { expect, onTestFinished } from "vitest";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { FederationCommands } from "#node/federation/commands.ts";
import { Federation, type FederationOptions } from "#node/federation/federation.ts";
import { countUsuallyNeeded } from "#node/jobs/admission/sumProtection.ts";
import { createLogger } from "#node/logging/logger.ts";
import type { Store } from "#node/store/index.ts";
import { seedOf } from "../network/fixtures.ts";

/** Opens a node's federation, by default without a listen address. `journal` is kept in memory, for a restart. */
export async function openFederation(
	name: string,
	overrides: Partial<FederationOptions> = {},
	journal = new Map<string, Uint8Array[]>(),
) {
	const append = async (kind: string, body: Uint8Array) =>
		void journal.set(kind, [...(journal.get(kind) ?? []), body]);
	const collection = () => ({ entries: () => [], put: async () => {} });
	const options: FederationOptions = {
		self: signingKeyFromSeed(seedOf(name)),
		identitySeed: seedOf(name),
		organization: name,
		software: "althing 0.0.0",
		store: { journal: { append }, audit: { append: async () => {} }, collection } as unknown as Store,
		records: new Map(journal),
		autoApproveMembers: true,
		autoApproveJobs: false,
		network: { listen: [], bootstrap: [] },
		declaredRecords: () => 0,
		log: createLogger({ level: "silent" }),
		nowMs: () => performance.now(),
		publish: () => {},
		onCharter: () => {},
		awaitedByKey: () => [],
		onMember: async () => {},
		onLeft: async () => {},
		onFatal: (error) => expect.fail(String(error)),
		...overrides,
	};
	const federation = await Federation.open(options);
	onTestFinished(() => federation.stop());
	const commands = new FederationCommands(federation, {
		...options,
		signatureOf: async () => undefined,
		countNeededForRounds: countUsuallyNeeded,
	});
	return Object.assign(federation, { commands });
}

export type OpenFederation = Awaited<ReturnType<typeof openFederation>>;
