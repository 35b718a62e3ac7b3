/**
 * A round over a tree of cohorts as protocol version 2 stored it, when a root's value did not cover its additions.
 * The fixture is the journal and state of member 0 of a simulation of three cohorts of four, run at commit 3b16c794.
 */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { CertifiedRounds } from "#protocols/training/certifiedRounds.ts";
import { TrainingJob } from "#protocols/training/index.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { JobSimulation } from "./jobSimulation.ts";

const stored: { journal: string[]; state: string } = JSON.parse(
	readFileSync(new URL("treeRoundOfProtocol2.json", import.meta.url), "utf8"),
);
const bytesOf = (base64: string) => new Uint8Array(Buffer.from(base64, "base64"));
const writeAheads = stored.journal.map(bytesOf);
const state = bytesOf(stored.state);

test("the audit finds the round certified", () => {
	const rounds = new CertifiedRounds(true);
	const certified = writeAheads.flatMap((record) => rounds.take(decodeWriteAhead(record)));
	expect(certified).toMatchObject([{ content: { round: 0, stateHash: sha256(state) }, opened: 0 }]);
});

test("its member restores the result", () => {
	const { options, peers } = new JobSimulation({
		members: 12,
		corruption: 1,
		minimumSurvivors: 3,
		rounds: 1,
	});
	const holder = new TrainingJob({
		...options[0]!,
		writeAheads,
		blobs: new Map([[toHex(sha256(state)), state]]),
	});
	expect([holder.done, holder.lastRound?.survivors]).toEqual([true, peers]);
});
