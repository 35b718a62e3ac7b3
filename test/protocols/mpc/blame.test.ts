import { expect, test } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { readFrom } from "#crypto/homomorphic/sharedKey.ts";
import { createPartyError } from "#crypto/partyFault.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { blameFor } from "#protocols/mpc/blame.ts";
import { cheating } from "#src/techniques/mpc/execution/openings.ts";
import { cheating as garbledCheating } from "#src/techniques/mpc/garbled/execution/messages.ts";

const parties = ["peer-a", "peer-b", "peer-c"] as PeerId[];

function unreadableCiphertext(): Error {
	try {
		return readFrom(1, () => {
			throw new AlthingError("encryption.malformed", "the ciphertext is too short");
		});
	} catch (error) {
		return error as Error;
	}
}

test.each([
	["secret sharing", cheating("malformed", "sent an invalid share", [1])],
	["garbled circuits", garbledCheating("malformed", "sent an invalid table", 1)],
	["homomorphic encryption", unreadableCiphertext()],
])("an error of %s names the faulty party by its peer ID", (_, error) => {
	const { end, faulty } = blameFor(error, parties);
	expect(faulty).toEqual(["peer-b"]);
	expect(end.reason).toContain("peer-b");
	expect(end.reason).not.toMatch(/party 2/i);
});

test("only the parties are renamed, whatever the words around them", () => {
	const error = createPartyError("mpc.malformed", [1], {
		before: "Unlike party 2 of a pair,",
		after: "lied.",
	});
	expect(error.message).toBe("Unlike party 2 of a pair, party 2 lied.");
	expect(blameFor(error, parties).end.reason).toBe("Unlike party 2 of a pair, peer-b lied.");
});

test("a party's own failure names no other party", () => {
	const { end, faulty } = blameFor(new Error("out of memory"), parties);
	expect(faulty).toEqual([]);
	expect(end).toEqual({ code: "mpc.failed", reason: "out of memory" });
});
