/** Creates the party of a homomorphic encryption job, in the worker thread that holds its values and keys. */
import type { ComputingHost } from "../mpc/execution/host.ts";
import { EncryptedParty, type EncryptedSetting } from "./regression/party.ts";
import { SumParty } from "./sums/party.ts";
import { writtenStage } from "./sums/plan.ts";
import type { ResolvedSumsJob } from "./sums/specification.ts";

/** @property party index among the participants, all of which compute */
interface SumSetting {
	readonly spec: object;
	readonly parties: number;
	readonly party: number;
	readonly threshold: number;
}

export function encryptingHost(setting: EncryptedSetting | SumSetting): ComputingHost {
	if (!("threshold" in setting)) return new EncryptedParty(setting);
	const { parties, party } = setting;
	const spec = setting.spec as ResolvedSumsJob;
	const { circuit } = writtenStage(spec, { parties, contributors: spec.data.from?.length ?? parties });
	return new SumParty(circuit, party, spec.encryption.securityBits);
}
