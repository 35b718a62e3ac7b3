import type { Part, StartPart } from "#node/lifecycle/lifecycle.ts";

export interface Component extends Part {
	readonly name: string;
	start(): Promise<void>;
}

/** A start-up sequence of parts that do not depend on each other. */
export function inOrder(components: readonly Component[]) {
	return async (start: StartPart) => {
		for (const component of components)
			await start(component.name, () => component.start().then(() => component));
	};
}
