/** Plans a generated job as its members would. */

import { decodeCanonical, encodeCanonical, equalBytes } from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import { AlthingError } from "#crypto/error.ts";
import { declaredSize, sizedFor } from "#node/jobs/admission/declaredSize.ts";
import { requireDeltaRoom, requireMessageRoom } from "#node/jobs/admission/resourceLimits.ts";
import { oversizedTestSet } from "#node/jobs/admission/testSetRoom.ts";
import { MAX_SPEC_BYTES } from "#protocols/agreement/messages.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { checkSignedJob, resolveSpecification, specificationHash } from "#src/catalog/specification.ts";
import { presentJob, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { OwnRecords } from "#src/jobs/ownRecords.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { MAX_SAMPLER_DISTANCE } from "#src/privacy/slack.ts";
import { type Admitted, admit, PEERS } from "../generator/admission.ts";
import type { GeneratedJob } from "../generator/jobs.ts";
import { requireReadable } from "./outcome.ts";

export interface Planned extends Admitted {
	readonly plan: JobPlan;
}

/** The default of `network.limits.maximumPayloadMiB`. */
const MESSAGE_BYTES = 128 * 2 ** 20;

export function organizationOf(peer: string): string {
	return `Organization ${PEERS.indexOf(peer)}`;
}

export function statementOf(spec: Specification) {
	return stateDisclosure(spec, { self: PEERS[0]!, submitter: PEERS[0]!, nameOf: organizationOf });
}

/** @throws AlthingError with the first refusal */
export function planJob({ file }: GeneratedJob, datasets: readonly OwnRecords[]): Planned {
	const { spec: proposed, who: expected } = admit(file, datasets);
	const spec = readProposal(proposed);
	const technique = techniqueOf(spec);
	const sizes = datasets.flatMap((own) => declaredSize(spec, own, own.peer!) ?? []);
	const who = sizedFor(expected, sizes.length === 0 ? undefined : Math.max(...sizes));

	const plan = technique.jobPlan(spec, who, structuredClone(technique.plan(spec, who)));
	requireMessageRoom(plan, MESSAGE_BYTES);
	requireDeltaRoom(spec, plan);
	const [oversized] = datasets.flatMap((own) => oversizedTestSet(spec, plan, own) ?? []);
	if (oversized) throw new AlthingError(oversized.code, oversized.reason);

	checkDelta(spec, plan);
	const settings = presentJob(spec, { answer: undefined, contributors: 0, nameOf: organizationOf });
	const warnings = technique.foresee?.(spec, plan.planned, datasets.length * datasets[0]!.trainingRows);
	requireReadable("The proposal", JSON.stringify([statementOf(spec), settings, warnings]));
	return { spec, who, plan };
}

function checkDelta(spec: Specification, plan: JobPlan): void {
	const charges = plan.charges({ round: 0, level: 0, samplerDistance: MAX_SAMPLER_DISTANCE, newCycles: 1 });
	if (charges.some(({ extraDelta }) => extraDelta > traitsOf(spec).promise!.delta))
		throw new Error("One round charges more delta than the job states");
}

/** Returns the job as members read it from its proposal, which must not change it. */
function readProposal(proposed: Specification): Specification {
	const signed = encodeCanonical(proposed as Specification & Encodable);
	let read: Specification;
	try {
		read = resolveSpecification(checkSignedJob(decodeCanonical(signed, MAX_SPEC_BYTES)));
	} catch (cause) {
		throw new Error("The members cannot read the proposal", { cause });
	}

	if (!equalBytes(specificationHash(read), specificationHash(proposed)))
		throw new Error("The members read another job from the proposal");
	return read;
}
