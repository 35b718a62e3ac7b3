/**
 * Stand-ins for the daemon's services, derived from the method registry. A method that names a service needs no fake:
 * its calls are recorded, and it returns an example of its result schema unless sampleAnswers.ts has an answer.
 */

import { AlthingError } from "#crypto/error.ts";
import type { CallContext } from "#node/api/call.ts";
import type { OnDemandService, Services } from "#node/api/services.ts";
import { methods } from "#node/rpc/methods/index.ts";
import { exampleValue } from "./exampleValue.ts";
import { createSampleState, type SampleState, sampleAnswers } from "./sampleAnswers.ts";

/** The error code of a call to a service function that has neither a sample answer nor an example. */
export const NOT_FAKED = "fake.missing";

const ON_DEMAND: Record<OnDemandService, true> = {
	advisories: true,
	alerts: true,
	controls: true,
	jobReports: true,
	mlflow: true,
	trainings: true,
};

export interface Fakes extends SampleState {
	readonly services: Services;
}

type FakeService = Record<string, (...given: unknown[]) => unknown>;

function refuseUnknownFunctions(service: FakeService): FakeService {
	const refuse = (name: string | symbol) => () => {
		throw new AlthingError(NOT_FAKED, `No test fakes ${String(name)}.`);
	};
	// With a `then`, an async function could not return the service.
	const get = (own: FakeService, name: string | symbol) =>
		Reflect.get(own, name) ?? (name === "then" ? undefined : refuse(name));
	return new Proxy(service, { get });
}

export function fakeServices(): Fakes {
	const state = createSampleState();
	const answers = sampleAnswers(state) as Record<string, FakeService>;
	for (const { name, result, target } of methods.values()) {
		if (target === undefined) continue;
		const { service, operation, resultKey } = target;
		const answerWithExample = async () => {
			const example = exampleValue(result) as Record<string, unknown> | undefined;
			if (example === undefined) throw new AlthingError(NOT_FAKED, `No example fits the result of ${name}.`);
			return resultKey === undefined ? example : example[resultKey];
		};
		answers[service] ??= {};
		const answer = answers[service][operation] ?? answerWithExample;
		answers[service][operation] = (...given) => {
			const params = given.length > 1 ? given[0] : {};
			state.calls.push({ method: name, params, context: given.at(-1) as CallContext });
			return answer(...given);
		};
	}

	const services = Object.entries(answers).map(([name, functions]) => {
		const service = refuseUnknownFunctions(functions);
		return [name, name in ON_DEMAND ? async () => service : service];
	});
	return Object.assign(state, { services: Object.fromEntries(services) as Services });
}
