import type { Options } from "../forms/fields.ts";
import type { Dataset } from "./columns.ts";

export interface Member {
	readonly peer: string;
	readonly organization: string;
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
