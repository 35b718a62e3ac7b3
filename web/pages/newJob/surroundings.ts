/** What the job form knows besides its input. */
import type { Capability } from "#protocols/version.ts";
import type { Options } from "../forms/fields.ts";
import type { Dataset } from "./columns.ts";

export interface Member {
	readonly peer: string;
	readonly organization: string;
	/** This node's capabilities that the member is known to lack. */
	readonly lacks: readonly string[];
}

export interface Surroundings {
	readonly dataset: Dataset;
	/** The datasets that are registered here or published by a member. */
	readonly datasets: Options;
	/** Empty without a federation. */
	readonly members: readonly Member[];
	/** Why the node would refuse a training without noise, as a clause. Undefined where it would allow one. */
	readonly exactRefusals: { readonly together?: string | undefined; readonly alone?: string | undefined };
}

/** Names the members that lack a capability. The text is empty if none does. */
export function tooOldFor(capability: Capability, members: readonly Member[]): string {
	const outdated = members.filter(({ lacks }) => lacks.includes(capability));
	return new Intl.ListFormat("en").format(outdated.map(({ organization }) => organization));
}
