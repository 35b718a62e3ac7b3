/** `--wait-for`, for the commands that write a federation's job themselves. */
import { Option } from "commander";
import { AlthingError } from "#crypto/error.ts";
import { repeated } from "../common/arguments.ts";

export interface WaitForFlag {
	readonly waitFor?: readonly string[] | undefined;
}

export function waitForOption(): Option {
	return new Option(
		"--wait-for <whom>",
		"members that the job waits for before it starts: all, quorum, or a member's name; repeat it to name several members",
	).argParser(repeated);
}

/**
 * Returns the job's key `waitFor`, or no key without the option.
 * @throws AlthingError `usage.invalid`
 */
export function waitForKey({ waitFor }: WaitForFlag): { waitFor?: string | string[] } {
	if (waitFor === undefined) return {};

	const keyword = waitFor.find((whom) => whom === "all" || whom === "quorum");
	if (keyword !== undefined && waitFor.length > 1)
		throw new AlthingError(
			"usage.invalid",
			`--wait-for ${keyword} cannot be combined with another --wait-for.`,
		);
	return { waitFor: keyword ?? [...waitFor] };
}
