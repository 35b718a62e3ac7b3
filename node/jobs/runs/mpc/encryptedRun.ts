/**
 * Runs a regression under homomorphic encryption between the submitter and the organization that holds the
 * other columns.
 */
import { AlthingError } from "#crypto/error.ts";
import { defineRecordKind } from "#node/api/restoreRules.ts";
import { resultOf } from "#src/techniques/homomorphic/regression/result.ts";
import type { EncryptedJob } from "#src/techniques/homomorphic/regression/specification.ts";
import type { LocalWork } from "../../tasks/localWork.ts";
import type { RunKind } from "../run.ts";
import { computationRuns } from "./mpcRun.ts";

const NAME = defineRecordKind("encryption", "discard");

export function encryptedRuns(site: LocalWork): RunKind {
	return computationRuns(NAME, site, ({ spec: agreed, participants, submitter }, self) => {
		const spec = agreed as EncryptedJob;
		const from: readonly string[] = spec.data.from ?? participants;
		const other = participants.find((peer) => peer !== submitter && from.includes(peer));
		if (other === undefined || !from.includes(submitter) || !participants.includes(submitter))
			throw new AlthingError(
				"job.missing_participant",
				"An encrypted regression needs both its submitter, which holds the labels, and the other organization in data.from. One of them is not participating in the job.",
			);
		const computing = [submitter, other];
		const parties = [...computing, ...participants.filter((peer) => !computing.includes(peer))];
		return {
			parties,
			recipients: computing,
			setting: { spec, parties: 2, participants: parties.length, party: parties.indexOf(self) },
			result: (learned) => resultOf(spec, learned.at(-1) as Uint8Array),
			session: () => ({
				type: "homomorphic_encryption",
				parameters: { scheme: "bfv", securityBits: spec.encryption.securityBits, parties: 2 },
			}),
		};
	});
}
