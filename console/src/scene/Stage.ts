import { DirectionalLight, HemisphereLight, Scene, Vector2, WebGLRenderer } from "three";
import type { Diagram } from "../playback/diagram";
import { CameraRig } from "./CameraRig";
import { placeLabels } from "./labels";
import { buildModel, type Model } from "./model";
import { Parts } from "./Parts";

const ANIMATION_MS = 900;
const MAX_PIXEL_RATIO = 2;

/** The WebGL canvas. It draws only during a step's animation, or after the data, camera, size or theme changed. */
export class Stage {
  readonly rig: CameraRig;
  private readonly scene = new Scene();
  private readonly parts = new Parts();
  private readonly size = new Vector2();
  private readonly resizeObserver = new ResizeObserver(() => this.resize());
  private model?: Model;
  private diagram?: Diagram;
  private contentKey = "";
  private animationStart = -Infinity;
  private frameRequest = 0;

  /** Return a stage inside `host`, or null without WebGL 2. */
  static create(host: HTMLElement, onContextLost: () => void): Stage | null {
    const canvas = document.createElement("canvas");
    const context = canvas.getContext("webgl2", { powerPreference: "low-power" });
    return context && new Stage(host, new WebGLRenderer({ canvas, context, alpha: true }), onContextLost);
  }

  private constructor(
    private readonly host: HTMLElement,
    private readonly renderer: WebGLRenderer,
    private readonly onContextLost: () => void,
  ) {
    const canvas = renderer.domElement;
    canvas.ariaHidden = "true";
    canvas.addEventListener("webglcontextlost", onContextLost);
    host.prepend(canvas);
    const sun = new DirectionalLight("white", 1.9);
    sun.position.set(-5, 9, 5);
    this.scene.add(sun, new HemisphereLight("white", "gray", 2.1));
    this.rig = new CameraRig(canvas, () => this.requestFrame());
    this.resize();
    this.resizeObserver.observe(host);
  }

  show(diagram: Diagram, theme: string, animate: boolean) {
    const contentKey = JSON.stringify([diagram, theme]);
    if (contentKey === this.contentKey) return;
    this.contentKey = contentKey;
    const isNewStep = this.diagram !== undefined && diagram.step !== this.diagram.step;
    this.animationStart = animate && isNewStep ? performance.now() : -Infinity;
    this.model?.root.removeFromParent();
    this.model = buildModel(this.parts, diagram, this.diagram ?? diagram);
    this.diagram = diagram;
    this.scene.add(this.model.root);
    this.requestFrame();
  }

  dispose() {
    cancelAnimationFrame(this.frameRequest);
    this.resizeObserver.disconnect();
    this.rig.dispose();
    this.parts.dispose();
    this.renderer.domElement.removeEventListener("webglcontextlost", this.onContextLost);
    this.renderer.domElement.remove();
    this.renderer.dispose();
    // Browsers allow few contexts, and free them only on garbage collection.
    if (!this.renderer.getContext().isContextLost()) this.renderer.forceContextLoss();
  }

  private resize() {
    const { clientWidth: width, clientHeight: height } = this.host;
    if (!width || !height) return;
    this.size.set(width, height);
    this.renderer.setDrawingBufferSize(width, height, Math.min(devicePixelRatio, MAX_PIXEL_RATIO));
    this.rig.setAspect(width / height);
    this.requestFrame();
  }

  private requestFrame() {
    this.frameRequest ||= requestAnimationFrame(() => this.draw());
  }

  private draw() {
    this.frameRequest = 0;
    if (!this.model) return;
    const progress = Math.min(1, (performance.now() - this.animationStart) / ANIMATION_MS);
    for (const animate of this.model.animations) animate(progress);
    this.renderer.render(this.scene, this.rig.camera);
    placeLabels(this.host, this.model.anchors, this.rig.camera, this.size);
    if (progress < 1) this.requestFrame();
  }
}
