/** Runs the node's steps of a training on a file, and stops at each one that needs a person's answer. */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { TrainingProgress, TrainingStep } from "#node/api/jobs/trainings.ts";
import { call } from "#web/rpc/call.ts";
import { useAction } from "#web/rpc/hooks.ts";
import type { ParamsOf } from "#web/rpc/types.ts";

type Request = ParamsOf<"train.start">;

export interface FileRun {
	readonly request: Request;
	/** Undefined while the node works, and after an error. */
	readonly progress?: TrainingProgress;
	readonly warnings: readonly string[];
}

/** The same steps at which `althing train` asks on a terminal. */
function isQuestion(step: TrainingStep, { federation }: Request): boolean {
	if (step.kind === "rows") return step.isQuestion;
	if (step.kind === "charge") return step.part === "description" && federation === true;
	return step.kind === "header" || step.kind === "proposal";
}

export function useFileRun() {
	const [run, setRun] = useState<FileRun>();
	const page = useRef<{ isOpen: boolean; waiting?: string | undefined }>({ isOpen: true }).current;
	// A paused run would otherwise hold one of the node's few threads for an hour.
	function cancelIfLeft(): void {
		if (page.isOpen || page.waiting === undefined) return;
		call("train.continue", { run: page.waiting, answer: "cancel" }).catch(() => undefined);
	}
	useLayoutEffect(
		() => () => {
			page.isOpen = false;
			cancelIfLeft();
		},
		[],
	);

	const action = useAction(
		async ({ request, warnings: earlier }: FileRun, begin: () => Promise<TrainingProgress>) => {
			let warnings = earlier;
			page.waiting = undefined;
			setRun({ request, warnings });
			let progress = await begin();
			while (progress.paused !== undefined) {
				const { run: id, step } = progress.paused;
				if ("warnings" in step) warnings = [...warnings, ...step.warnings];
				if (isQuestion(step, request)) break;
				setRun({ request, warnings });
				progress = await call("train.continue", { run: id, answer: "yes" });
			}
			const { paused, started, proposed } = progress;
			page.waiting = paused?.run;
			cancelIfLeft();
			const last = [started?.plan.warnings, proposed?.notices, proposed?.warnings].flatMap(
				(texts) => texts ?? [],
			);
			setRun({ request, progress, warnings: [...warnings, ...last] });
		},
	);

	return {
		run,
		isBusy: action.isBusy,
		error: action.error,
		start: (request: Request) =>
			void action.run({ request, warnings: [] }, () => call("train.start", { ...request, stepwise: true })),
		answer: (answer: ParamsOf<"train.continue">["answer"]) =>
			void action.run(run!, () => call("train.continue", { run: run!.progress!.paused!.run, answer })),
	};
}
