import { MathUtils, PerspectiveCamera, Spherical } from "three";
import { OrbitControls } from "three/addons/controls/OrbitControls.js";

const FIELD_OF_VIEW_DEGREES = 30;
/** Below this aspect ratio the camera looks down more steeply and widens its view, so that the scene still fits. */
const MIN_WIDE_ASPECT = 1.35;

/** A camera that orbits the scene, by pointer or in steps. */
export class CameraRig {
  readonly camera = new PerspectiveCamera(FIELD_OF_VIEW_DEGREES, 1, 1, 100);
  private readonly controls: OrbitControls;

  constructor(canvas: HTMLCanvasElement, onChange: () => void) {
    // Leave plain scrolling and vertical swipes to the page.
    canvas.addEventListener("wheel", (event) => event.ctrlKey || event.stopImmediatePropagation(), { passive: true });
    this.controls = new OrbitControls(this.camera, canvas);
    canvas.style.touchAction = "pan-y";
    this.controls.minDistance = 12;
    this.controls.maxDistance = 40;
    this.controls.minPolarAngle = 0.1;
    this.controls.maxPolarAngle = MathUtils.degToRad(82);
    this.controls.addEventListener("change", onChange);
    this.reset();
  }

  setAspect(aspect: number) {
    const wasNarrow = this.isNarrow();
    this.camera.aspect = aspect;
    this.camera.zoom = Math.min(1, aspect / MIN_WIDE_ASPECT);
    this.camera.updateProjectionMatrix();
    if (wasNarrow !== this.isNarrow()) this.reset();
  }

  move({ turn = 0, tilt = 0, zoom = 1 }) {
    const { radius, phi, theta } = new Spherical().setFromVector3(
      this.camera.position.clone().sub(this.controls.target),
    );
    this.place(radius / zoom, Math.max(this.controls.minPolarAngle, phi + tilt), theta + turn);
  }

  reset() {
    this.controls.target.set(0, 0.3, this.isNarrow() ? -0.6 : 0.2);
    this.place(19.5, MathUtils.degToRad(this.isNarrow() ? 32 : 58), 0);
  }

  dispose() {
    this.controls.dispose();
  }

  private isNarrow(): boolean {
    return this.camera.aspect < MIN_WIDE_ASPECT;
  }

  private place(radius: number, phi: number, theta: number) {
    this.camera.position.setFromSphericalCoords(radius, phi, theta).add(this.controls.target);
    this.controls.update();
  }
}
