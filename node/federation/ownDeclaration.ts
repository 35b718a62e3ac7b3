/** What this organization declares when it founds, joins or returns to a federation. */
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { type Declaration, declarationSchema, type Ticket } from "../../protocols/federation/index.ts";
import type { JsonObject } from "../api/common.ts";
import type { NetworkOptions } from "../network/libp2p/index.ts";
import { contactAddresses, relaysOf } from "./contactAddresses.ts";

interface Declarer {
	readonly self: { readonly peer: PeerId };
	readonly organization: string;
	readonly software: string;
	readonly declaredRecords: () => number;
	readonly network: Pick<NetworkOptions, "announce" | "relay">;
}

/**
 * @param given replaces parts of the default declaration
 * @param ticket names the relays, if node.yaml does not
 * @throws AlthingError `federation.bad_declaration`
 */
export function ownDeclaration(
	{ self, organization, software, declaredRecords, network }: Declarer,
	given: JsonObject,
	ticket?: Pick<Ticket, "addresses">,
): Declaration {
	const parsed = declarationSchema.safeParse({
		organization,
		declared: { records: declaredRecords(), software },
		addresses: contactAddresses(self.peer, network.announce ?? [], relaysOf(network.relay?.use, ticket)),
		...given,
	});
	if (parsed.success) return parsed.data;

	const issue = parsed.error.issues[0];
	throw new AlthingError(
		"federation.bad_declaration",
		`the declaration is not valid at ${issue?.path.join(".") || "the top level"}: ${issue?.message}`,
	);
}
