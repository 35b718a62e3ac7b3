/**
 * Two of 1,024 members, over libp2p. The others have no address.
 * @module-tag slow
 */
import { expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { packetOf } from "#node/network/longMessages.ts";
import { encodeFederationMessage, rulesSchema } from "#protocols/federation/index.ts";
import {
	generatedChain,
	generatedDeclaration,
	generatedKeys,
} from "#testnet/simulate/generatedFederation.ts";
import { peerOf, seedOf } from "../network/fixtures.ts";
import { openFederation } from "./fixtures.ts";

it("a member catches up piece by piece, and reads a message above 1 MiB", { timeout: 600_000 }, async () => {
	const keys = [...["a", "b"].map((name) => signingKeyFromSeed(seedOf(name))), ...generatedKeys(1022)];
	const rules = rulesSchema.parse({ maximumMembers: 1024 });
	const { links } = generatedChain(keys, rules, (key) => ({ ...generatedDeclaration(key), addresses: [] }));
	const journalOf = (versions: number) =>
		new Map([["charter-link", links.slice(0, versions).map((link) => encodeCanonical(link as never))]]);
	const reached = new Map([24, links.length].map((version) => [version, Promise.withResolvers<void>()]));
	const a = await openFederation(
		"a",
		{ network: { listen: ["/ip4/127.0.0.1/tcp/0"], bootstrap: [] } },
		journalOf(24),
	);
	const network = { listen: [], bootstrap: a.network!.addresses() };
	const b = await openFederation(
		"b",
		{ network, onCharter: (version) => reached.get(version)?.resolve() },
		journalOf(2),
	);
	await reached.get(24)?.promise;

	const packet = packetOf(encodeFederationMessage({ kind: "chain", links: links.slice(24) }));
	expect(packet.blob).toBeDefined();
	// Verifying the versions may take longer than the sender waits for an acknowledgment.
	a.network?.send(peerOf("b"), "federation", packet).catch(() => undefined);
	await reached.get(links.length)?.promise;
	expect(await b.commands.show()).toMatchObject({ corruption: 204, quorum: 615 });
	expect(b.organizations().size).toBe(1024);
});
